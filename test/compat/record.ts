// Records a release from its checkout: its interfaces, and what a local cluster and a
// control-plane machine of that release store.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { smallControlPlane, temporaryDirectory } from "../e2e/local-cluster.ts";
import { MachineLab, placeFlags } from "../fixtures/machines/machine-lab.ts";
import { meaningOf } from "./meaning.ts";
import { createShop, program, type Run } from "./programs.ts";
import { recordHistory } from "./record-history.ts";
import { recordedSurface, releaseNetwork } from "./records.ts";
import { surfaceOf } from "./surface.ts";

/** `checkout` has its dependencies installed. Returns the folder of the record. */
export async function record(checkout: string): Promise<string> {
  const { version } = JSON.parse(readFileSync(join(checkout, "package.json"), "utf8")) as { readonly version: string };
  const folder = join(import.meta.dirname, `release-${version}`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  const main = join(checkout, "services/cli/src/main.ts");
  const keelson = program(process.execPath, main);
  await recordHistory(main, folder);
  await recordLocalCluster(keelson, folder);
  await recordMachine(keelson, folder);
  writeFileSync(join(folder, "meaning.txt"), `${(await meaningOf(folder)).join("\n")}\n`);
  // Last: this loads the checkout's copy of LMDB, after which ours reads wrong values.
  writeFileSync(recordedSurface, `${(await surfaceOf(checkout)).join("\n")}\n`);
  return folder;
}

async function recordLocalCluster(keelson: Run, folder: string): Promise<void> {
  const dataDir = temporaryDirectory("record");
  try {
    try {
      await keelson(
        "up",
        "--detach",
        "--runtime=hollow",
        "--nodes=1",
        "--port-base=24900",
        ...smallControlPlane,
        "--data-dir",
        dataDir,
      );
      await createShop(program("kubectl", "--kubeconfig", join(dataDir, "kubeconfig")));
    } finally {
      await keelson("down", "--data-dir", dataDir);
    }
    copyFileSync(join(dataDir, "cluster.json"), join(folder, "cluster.json"));
    pack(join(folder, "local-cluster.tar.gz"), dataDir, ["cluster.json", "kubeconfig", "pki", "data"]);
  } finally {
    rmSync(dataDir, { recursive: true });
  }
}

/** Its power is cut, so that the last changes are in the WAL alone. */
async function recordMachine(keelson: Run, folder: string): Promise<void> {
  const lab = new MachineLab(releaseNetwork);
  const machine = lab.machine("cp-1");
  try {
    await keelson("init", ...placeFlags(machine));
    const kubectl = program("kubectl", "--kubeconfig", machine.kubeconfig);
    await kubectl("taint", "nodes", "--all", "node-role.kubernetes.io/control-plane-");
    await createShop(kubectl);
    lab.powerCut(machine);
    copyFileSync(join(machine.root, "etc/keelson/machine.json"), join(folder, "machine-control-plane.json"));
    pack(join(folder, "control-plane.tar.gz"), machine.root, ["etc", "var/lib/keelson/data"]);
  } finally {
    await lab.close([machine]);
  }
}

function pack(archive: string, directory: string, members: readonly string[]): void {
  execFileSync("tar", ["-czf", archive, "--exclude=images", "--exclude=*.log", "-C", directory, ...members]);
}
