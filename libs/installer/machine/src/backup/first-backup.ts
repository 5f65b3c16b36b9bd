// Holds back the erasure of an upgraded cluster's plain Secrets until an encrypted backup has their history.
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { type ScheduleStore, withScheduleStore } from "./schedule-store.ts";

/** Resolves with what is still awaited. Nothing is where the user has turned the schedule off. */
export function awaitedBackup(files: MachineFiles, { address }: MachineSettings): Promise<string | undefined> {
  return withScheduleStore(files, address, awaitedBackupIn);
}

/** A schedule of release 0.8 keeps its plain results when it gets a passphrase. They count only if the user has asked for `--plain`. */
export async function awaitedBackupIn(store: ScheduleStore): Promise<string | undefined> {
  const schedule = await store.read();
  if (schedule === undefined) return undefined;
  const succeeded = (await store.listRuns(schedule)).filter(({ last }) => last?.ok === true);
  if (succeeded.some(({ last }) => schedule.isPlain === true || last?.isEncrypted === true)) return undefined;
  return "their plain copies are erased once the next scheduled backup has succeeded";
}
