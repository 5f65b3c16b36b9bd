// Converts a state of the data formats 1 to 3 to format 4, one way. The old tables are only read. The new ones are written
// as the other generation, and a single write makes them current and empties the old ones. So a crash leaves either the old
// state, beside a part of the copy that the next attempt removes, or the new state.
import { AppError } from "@keelson/base";
import {
  clearTables,
  currentGeneration,
  dataFormat,
  OldTables,
  openTables,
  readFormat,
  setCurrentGeneration,
  type Steps,
  type StepSize,
} from "@keelson/mvcc";
import type { OrderedStorage } from "@keelson/ports";
import { conversionGrowthMax, conversionSpareBytes } from "./limits.ts";
import { convertedKey } from "./log-maintenance.ts";
import { clearState, openState, otherGeneration } from "./state-instance.ts";

/** Throws AppError `store.other-format`. */
export function storedFormat(storage: OrderedStorage): number {
  return readFormat(openTables(storage, currentGeneration(storage)));
}

/** The last entry that a state of an older format has applied; undefined for format 4. */
export function appliedIndexToConvert(storage: OrderedStorage): number | undefined {
  const tables = openTables(storage, currentGeneration(storage));
  return readFormat(tables) === dataFormat ? undefined : OldTables.metaOf(tables).appliedIndex;
}

/** The free disk space that it takes to convert a database which has `usedBytes` in use. */
export function roomToConvert(usedBytes: number): number {
  return Math.ceil(conversionGrowthMax * usedBytes) + 2 * conversionSpareBytes;
}

/** Says that there is not enough of it. */
export function noRoomToConvert(format: number, neededBytes: number, freeBytes: number): AppError {
  const [needed, free] = [Math.ceil(neededBytes / 2 ** 20), Math.max(0, Math.floor(freeBytes / 2 ** 20))];
  const text = `converting the store's data directory from format ${format} to ${dataFormat} needs ${needed} MiB of free disk space, and ${free} MiB are free: free some space, and try again`;
  return new AppError("disk.full", text);
}

/**
 * Takes no step if the storage has format 4. A caller with much data flushes after each step, also after one that throws.
 * Throws AppError `disk.full` if the copy does not fit, and then leaves nothing of it.
 */
export function* convertState(storage: OrderedStorage, stepSize?: StepSize): Steps {
  const format = storedFormat(storage);
  if (format === dataFormat) return;
  const oldGeneration = currentGeneration(storage);
  const generation = otherGeneration(oldGeneration);
  const roomBefore = storage.files.roomBytes;
  clearState(storage, generation);
  yield; // the commit returns the space of an interrupted conversion, and reserves a little for the next commit
  const neededBytes = roomToConvert(storage.size().usedBytes);
  const freeBytes = Math.max(roomBefore, storage.files.roomBytes);
  if (freeBytes < neededBytes) throw noRoomToConvert(format, neededBytes, freeBytes);

  const { store, leases } = openState(storage, generation, { stepSize });
  const old = new OldTables(openTables(storage, oldGeneration), store.log.stepSize);
  const copying = old.copyInto(store, (change) => leases.reattach([change]));
  while (storage.write(() => copying.next().done !== true)) {
    yield;
    if (storage.files.roomBytes >= conversionSpareBytes && storage.isFull !== true) continue;
    clearState(storage, generation);
    throw new AppError(
      "disk.full",
      `the disk filled up while the store's data directory was converted, so it keeps format ${format}: free more than ${Math.ceil(neededBytes / 2 ** 20)} MiB, and try again`,
    );
  }
  storage.write(() => {
    store.load(old.meta, old.meta.sweptRevision);
    setCurrentGeneration(storage, generation);
    storage.table("root").put(convertedKey, Uint8Array.of(1));
    clearTables(openTables(storage, oldGeneration));
  });
  yield;
}
