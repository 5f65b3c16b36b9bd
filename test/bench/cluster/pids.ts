// The processes of a local cluster, from its supervisor's list. Reading that costs far less than `keelson status`.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ProcessState } from "@keelson/supervisor";

type ProcessList = { readonly supervisor: number; readonly processes: readonly ProcessState[] };

/** By name, with the supervisor last. A process that waits for its restart is left out. */
export function clusterPids(dataDir: string): ReadonlyMap<string, number> {
  const { processes, supervisor } = JSON.parse(
    readFileSync(join(dataDir, "run/processes.json"), "utf8"),
  ) as ProcessList;
  const running = processes.flatMap(({ name, pid }) => (pid === undefined ? [] : [[name, pid] as const]));
  return new Map([...running, ["supervisor", supervisor]]);
}
