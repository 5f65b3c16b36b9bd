// Repairs the CNI state after a power cut. The runtime and the plug-ins do not sync their files, so those of a recently started
// pod can come back empty. With an empty cached result the runtime can never stop the old sandbox, so the pod never
// starts again. An empty address reservation is never released.
import { ipFamily } from "@keelson/api";
import type { Disk, Scope } from "@keelson/ports";
import { cniNetworkName } from "../cni-config.ts";
import { tornFileMs } from "../limits.ts";
import { readFile } from "./whole-file.ts";

/** Removes cached results and address reservations that are empty, and returns their paths. */
export async function removeTornFiles(
  disk: Disk,
  scope: Pick<Scope, "sleep" | "stopped">,
  cniDataDir: string,
): Promise<readonly string[]> {
  const filesIn = async (directory: string, isState: (name: string) => boolean): Promise<readonly string[]> =>
    (await disk.exists(directory))
      ? (await disk.list(directory)).filter(isState).map((name) => `${directory}/${name}`)
      : [];
  const emptyAmong = async (paths: readonly string[]): Promise<readonly string[]> => {
    // Some file systems keep the size of a file and lose its contents.
    const isEmpty = await Promise.all(
      paths.map(async (path) => (await readFile(disk, path))?.replaceAll("\0", "") === ""),
    );
    return paths.filter((_, i) => isEmpty[i]);
  };
  const suspects = await emptyAmong([
    ...(await filesIn(cniDataDir.replace(/[^/]+\/*$/, "results"), () => true)),
    ...(await filesIn(`${cniDataDir}/${cniNetworkName}`, (name) => ipFamily(name) !== undefined)),
  ]);
  if (suspects.length === 0) return [];
  // A file that is being written right now is empty too.
  await scope.sleep(tornFileMs);
  const torn = scope.stopped ? [] : await emptyAmong(suspects);
  for (const path of torn) await disk.remove(path);
  return torn;
}
