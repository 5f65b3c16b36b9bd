// `keelson leave` and `keelson reset` on a real machine. The decisions are in `@keelson/lifecycle`.
import { leave, reset } from "@keelson/lifecycle";
import type { MachineFiles } from "../files.ts";
import { lifecyclePorts } from "../lifecycle/lifecycle-ports.ts";

export type Say = (text: string) => void;

/** Takes this machine, or another one by its name, out of the store and the API. */
export function leaveCluster(files: MachineFiles, say: Say, name?: string): Promise<void> {
  return leave(lifecyclePorts(files, { say }), name?.toLowerCase());
}

/** Leaves, and removes everything that `init` or `join` brought. `isForced`: also when the cluster cannot be told. */
export function resetMachine(files: MachineFiles, say: Say, isForced = false): Promise<void> {
  return reset(lifecyclePorts(files, { say }), isForced);
}
