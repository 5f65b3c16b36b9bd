// Opens a member's state: converts an old data format, and undoes an interrupted entry.
import {
  appliedIndexToConvert,
  dataFormat,
  openStoreState,
  storedFormat,
  type StoreState,
  type StoreStateOptions,
} from "@keelson/etcd";
import type { Disk, Logger, OrderedStorage } from "@keelson/ports";
import { isDiskFull, type RaftGroupConfig, readStoppedMember } from "@keelson/replication";

/** A conversion is one way, so a directory whose WAL is damaged or missing is rejected before it begins. */
export async function checkBeforeConversion(storage: OrderedStorage, disk: Disk, raft: RaftGroupConfig): Promise<void> {
  const appliedIndex = appliedIndexToConvert(storage);
  const { directory, clusterId, memberId } = raft;
  if (appliedIndex !== undefined)
    await readStoppedMember({ disk, directory, owner: { clusterId, memberId }, appliedIndex });
}

/** Unlike `createStoreState`, it lets the disk keep up. Throws AppError `disk.full` if a conversion does not fit. */
export async function openState(options: StoreStateOptions, logger?: Logger): Promise<StoreState> {
  const { storage } = options;
  const from = storedFormat(storage);
  const isOld = from !== dataFormat;
  const opening = openStoreState(options);
  let step = opening.next();
  if (isOld) logger?.log("info", "converting the data directory", { from, to: dataFormat });
  else if (step.done !== true) logger?.log("info", "undoing an interrupted entry, which is then applied again");
  try {
    // A commit reserves disk space in proportion to its rows, so those of a conversion stay small.
    for (; step.done !== true; step = opening.next())
      if (isOld || storage.pressure !== "low") await flushIfItFits(storage);
  } catch (error) {
    if (isDiskFull(error)) await flushIfItFits(storage); // this returns the space of the unfinished copy
    throw error;
  }
  return step.value;
}

export async function flushIfItFits(storage: OrderedStorage): Promise<void> {
  await storage.flush().catch((error: unknown) => {
    if (!isDiskFull(error)) throw error;
  });
}
