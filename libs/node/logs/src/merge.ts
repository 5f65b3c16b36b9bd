// Merges the lines of many runs by time, without the duplicates of replication and of repeated delivery.
import { AppError } from "@keelson/base";
import TinyQueue from "tinyqueue";
import { type ChunkHeader, firstTime, lastTime, type Line, parseLines, runKey } from "./chunk.ts";
import { chunksBackwards, chunksForwards, type StoredRun } from "./cursor.ts";
import type { Grep } from "./grep.ts";
import { mergedLengthMax } from "./limits.ts";

export type Entry = { readonly header: ChunkHeader; readonly line: Line };

/** `since` is included and `until` is not. */
export type LineFilter = { readonly since: string; readonly until: string | undefined; readonly grep: Grep };

type Source = {
  readonly run: StoredRun;
  readonly key: string;
  readonly chunks: AsyncGenerator<string, void>;
  /** The rest of the current chunk, with the next line last. */
  lines: Line[];
  /** The time of the next line. Without `lines`, a bound on it, so that a chunk is read only when its turn has come. */
  time: string;
  heldLength: number;
};

export function matches({ since, until, grep }: LineFilter, { time, tag, text }: Line): boolean {
  return time >= since && (until === undefined || time < until) && (tag === "d" || grep(text));
}

/** Yields before each read from a store, also if nothing has matched, so that the caller can stop a long search. */
export async function* merge(
  runs: readonly StoredRun[],
  filter: LineFilter,
  direction: "forwards" | "backwards",
): AsyncGenerator<readonly Entry[], void> {
  const isForwards = direction === "forwards";
  const order = (a: string, b: string): number => (a === b ? 0 : a < b === isForwards ? -1 : 1);
  const heap = new TinyQueue<Source>([], (a, b) => order(a.time, b.time) || order(a.key, b.key));
  for (const run of runs) {
    const chunks = isForwards ? chunksForwards(run, filter.since) : chunksBackwards(run, filter.until);
    const time = isForwards ? "" : run.lastTime;
    heap.push({ run, key: runKey(run.header), chunks, lines: [], time, heldLength: 0 });
  }
  const reached = new Map<string, string>();
  let entries: Entry[] = [];
  let heldLength = 0;
  for (let source = heap.pop(); source !== undefined; source = heap.pop()) {
    const line = source.lines.pop();
    if (line === undefined) {
      yield entries;
      entries = [];
      heldLength -= source.heldLength;
      if (!(await refill(source, filter, isForwards))) continue;
      heldLength += source.heldLength;
      if (heldLength > mergedLengthMax)
        throw new AppError("logs.too-many", "too many logs to merge: select fewer pods or a shorter time");
    } else if (order(reached.get(source.key) ?? (isForwards ? "" : "~"), line.time) < 0) {
      reached.set(source.key, line.time);
      entries.push({ header: source.run.header, line });
    }
    source.time = source.lines.at(-1)?.time ?? source.time;
    heap.push(source);
  }
  yield entries;
}

/** False at the end of the run or of the range. */
async function refill(source: Source, filter: LineFilter, isForwards: boolean): Promise<boolean> {
  const { value: chunk } = await source.chunks.next();
  if (chunk === undefined) return false;
  if (isForwards ? firstTime(chunk) >= (filter.until ?? "~") : lastTime(chunk) < filter.since) return false;
  const lines = parseLines(chunk).filter((line) => matches(filter, line));
  source.lines = isForwards ? lines.reverse() : lines;
  source.time = isForwards ? lastTime(chunk) : firstTime(chunk);
  source.heldLength = lines.length === 0 ? 0 : chunk.length;
  return true;
}
