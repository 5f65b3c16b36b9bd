// Opens a member's state before it serves: undoes an interrupted entry, and converts the data format if the flags say so.
import { AppError } from "@keelson/base";
import { type DataFormat, openStoreState, type StoreState } from "@keelson/etcd";
import type { HistoryIndexKind, StepSize } from "@keelson/mvcc";
import type { Conversion } from "@keelson/mvcc/internal";
import type { Logger, OrderedStorage, Sha256, Telemetry } from "@keelson/ports";
import { isDiskFull } from "@keelson/replication";
import { conversionRoomBytesMin } from "./limits.ts";

export interface OpenStateOptions {
  readonly storage: OrderedStorage;
  readonly telemetry: Telemetry;
  /** Without these two, the data keeps its format. */
  readonly historyIndex?: HistoryIndexKind | undefined;
  readonly dataFormat?: DataFormat | undefined;
  readonly stepSize?: StepSize | undefined;
  readonly sha256?: (() => Sha256) | undefined;
  readonly onFatal: (error: unknown) => void;
}

/** Throws AppError `disk.full` if a conversion does not fit. */
export async function openState(options: OpenStateOptions): Promise<StoreState> {
  const { storage, stepSize, sha256, telemetry } = options;
  const opening = openStoreState({ storage, stepSize, sha256, onDamage: options.onFatal });
  let step = opening.next();
  if (step.done !== true) telemetry.logger.log("info", "undoing an interrupted entry, which is then applied again");
  for (; step.done !== true; step = opening.next()) if (storage.pressure !== "low") await flushIfItFits(storage);
  const state = step.value;
  for (const conversion of state.converter.conversionsTo(options.dataFormat, options.historyIndex)) {
    const { message, from, to } = conversion.change;
    telemetry.logger.log("info", message, { from, to });
    await convert(state, conversion, options);
  }
  await dropConvertedPages(state, options);
  return state;
}

/** Call it once the WAL has been checked against the state, because a start that is refused prints only its reason. */
export function logDataFormat({ dataFormat, converter }: StoreState, logger: Logger): void {
  const { advice } = converter;
  logger.log("info", "opened the data directory", { dataFormat, ...(advice && { toConvert: advice }) });
}

export async function flushIfItFits(storage: OrderedStorage): Promise<void> {
  await storage.flush().catch((error: unknown) => {
    if (!isDiskFull(error)) throw error;
  });
}

async function convert(state: StoreState, conversion: Conversion, { storage }: OpenStateOptions): Promise<void> {
  const from = state.dataFormat;
  try {
    await state.flush(); // this returns the space of an interrupted conversion
    for (const _ of conversion.steps) {
      await state.flush();
      const isShortOfRoom = (storage.files?.roomBytes ?? Infinity) < conversionRoomBytesMin;
      if (isShortOfRoom && !conversion.isComplete()) throw new AppError("disk.full", "the disk is nearly full");
    }
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    await flushIfItFits(storage); // ending the steps has removed the copy
    if (conversion.isComplete() && storage.isFull !== true) return;
    // A copy in the tables leaves free pages, which only this returns to the disk.
    if (!conversion.isComplete() && state.converter.hasValuesInFreePages) await defragment(storage);
    const text = `the disk has no room to convert the data directory, which keeps format ${from}: free some space, or start without --data-format`;
    throw new AppError("disk.full", text, { cause: error });
  }
}

/** The free pages of a converted database still have its values, where no erasure would reach them. */
async function dropConvertedPages(state: StoreState, { storage, telemetry }: OpenStateOptions): Promise<void> {
  if (!state.converter.hasValuesInFreePages) return;
  const failure = await defragment(storage);
  if (failure === undefined) state.converter.defragmented();
  else
    telemetry.logger.log("warn", "the database keeps the pages of its earlier format until a defragmentation", {
      cause: failure,
    });
}

/** Resolves with its failure, if any. */
async function defragment(storage: OrderedStorage): Promise<AppError | undefined> {
  try {
    await storage.defragment?.();
    return undefined;
  } catch (error) {
    if (error instanceof AppError && error.code === "storage.defragment-failed") return error;
    throw error;
  }
}
