// Holds back the erasure of an upgraded cluster's plain Secrets until an encrypted backup has their history.
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { withScheduleStore } from "./schedule-store.ts";

/** Resolves with what is still awaited. Nothing is where the user has turned the schedule off. */
export function awaitedBackup(files: MachineFiles, { address }: MachineSettings): Promise<string | undefined> {
  return withScheduleStore(files, address, async (store) => {
    const schedule = await store.read();
    if (schedule === undefined || (await store.listRuns(schedule)).some(({ last }) => last?.ok === true))
      return undefined;
    return "their plain copies are erased once a scheduled backup has succeeded";
  });
}
