// Reads the chunks of one run from one store, in either direction. A store can only find the next message of a subject
// from a sequence number, so a time is found by bisection, and going backwards reads ever earlier windows.
import type { LogMessage, LogStore } from "@keelson/ports";
import { type ChunkHeader, decodeChunk, firstTime, lastTime } from "./chunk.ts";
import { backwardChunksMax } from "./limits.ts";

/** One run in one store, up to the chunk that was its last when the query began. */
export type StoredRun = {
  readonly store: LogStore;
  readonly subject: string;
  readonly header: ChunkHeader;
  readonly lastSequence: number;
  readonly lastTime: string;
};

/** The `lines` of each chunk, from the first that reaches `since`. */
export async function* chunksForwards(run: StoredRun, since: string): AsyncGenerator<string, void> {
  let sequence = since === "" ? 1 : await bisect(run, (lines) => lastTime(lines) >= since);
  while (sequence <= run.lastSequence) {
    const message = await run.store.next(run.subject, sequence);
    if (message === undefined || message.sequence > run.lastSequence) return;
    yield decodeChunk(message.bytes).lines;
    sequence = message.sequence + 1;
  }
}

/** The `lines` of each chunk that begins before `until`, newest first. */
export async function* chunksBackwards(run: StoredRun, until: string | undefined): AsyncGenerator<string, void> {
  const isCut = until !== undefined && until <= run.lastTime;
  let end = isCut ? await bisect(run, (lines) => firstTime(lines) >= until) : run.lastSequence + 1;
  for (let width = 1; end > 1;) {
    const start = Math.max(1, end - width);
    const { messages, count } = await lastOfWindow(run, start, end);
    for (const { bytes } of messages.toReversed()) yield decodeChunk(bytes).lines;
    end = count > messages.length ? (messages[0]?.sequence ?? start) : start;
    width = count < backwardChunksMax / 2 ? width * 2 : Math.ceil((width * backwardChunksMax) / 2 / count);
  }
}

async function lastOfWindow(
  { store, subject }: StoredRun,
  start: number,
  end: number,
): Promise<{ readonly messages: readonly LogMessage[]; readonly count: number }> {
  const messages: LogMessage[] = [];
  let count = 0;
  for (let sequence = start; sequence < end; count++) {
    const message = await store.next(subject, sequence);
    if (message === undefined || message.sequence >= end) break;
    if (messages.push(message) > backwardChunksMax) messages.shift();
    sequence = message.sequence + 1;
  }
  return { messages, count };
}

/** The lowest sequence number from which all of the run's chunks satisfy `holds`. */
async function bisect(run: StoredRun, holds: (lines: string) => boolean): Promise<number> {
  let [low, high] = [1, run.lastSequence + 1];
  // Most runs lie wholly within the range, which the first request shows.
  for (let probe = low; low < high; probe = Math.floor((low + high) / 2)) {
    const message = await run.store.next(run.subject, probe);
    if (message === undefined || message.sequence >= high || holds(decodeChunk(message.bytes).lines)) high = probe;
    else low = message.sequence + 1;
  }
  return low;
}
