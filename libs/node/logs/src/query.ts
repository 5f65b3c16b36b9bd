// A query over all log stores: first the lines that they held when it began, then, on request, those that arrive.
import { AppError } from "@keelson/base";
import type { LogStore } from "@keelson/ports";
import { type ChunkHeader, decodeChunk, lastTime, parseLines, runKey } from "./chunk.ts";
import type { StoredRun } from "./cursor.ts";
import { lookupsAtOnceMax, mergedLengthMax, runsMax } from "./limits.ts";
import { type Entry, type LineFilter, matches, merge } from "./merge.ts";
import { filterOf, type RunFilter } from "./subjects.ts";

export type Selection = RunFilter & {
  /** Decides by labels and permissions. `lastTime` is that of the chunk's last line. It may throw to end the query. */
  readonly accepts: (header: ChunkHeader, lastTime: string) => Promise<boolean>;
};

export class LogQuery {
  /** The addresses of the stores that did not answer at the start. */
  readonly silent: string[] = [];
  readonly runs: StoredRun[] = [];
  readonly #selection: Selection;
  readonly #filter: LineFilter;
  /** By store, the sequence number up to which it has been read. */
  readonly #positions = new Map<string, number>();
  /** By run, the time up to which it has been read. */
  readonly #reached = new Map<string, string>();

  /** Throws AppError `logs.unavailable` if no store answers, or `logs.too-many`. */
  static async open(stores: readonly LogStore[], selection: Selection, filter: LineFilter): Promise<LogQuery> {
    const query = new LogQuery(selection, filter);
    await Promise.all(
      stores.map(async (store) => {
        if (!(await answers(query.#findRuns(store)))) query.silent.push(store.address);
      }),
    );
    if (query.silent.length === stores.length) throw new AppError("logs.unavailable", "no log store answers");
    return query;
  }

  private constructor(selection: Selection, filter: LineFilter) {
    this.#selection = selection;
    this.#filter = filter;
  }

  /** Oldest first; with `tail`, only that many of the newest. A batch can be empty. */
  async *past(tail: number | undefined): AsyncGenerator<readonly Entry[], void> {
    if (tail === undefined) return yield* merge(this.runs, this.#filter, "forwards");
    const newest: Entry[] = [];
    let length = 0;
    for await (const entries of merge(this.runs, this.#filter, "backwards")) {
      for (const entry of entries.slice(0, tail - newest.length)) {
        // A copy, because a slice keeps the text of its whole chunk in memory.
        newest.push({ ...entry, line: JSON.parse(JSON.stringify(entry.line)) as Entry["line"] });
        length += entry.line.text.length;
      }
      if (length > mergedLengthMax) throw new AppError("logs.too-many", "these lines are too long: ask for fewer");
      if (newest.length === tail) break;
      yield [];
    }
    yield newest.reverse();
  }

  /** What has arrived since the last call, or since the query began, in the order of arrival. */
  async *news(stores: readonly LogStore[]): AsyncGenerator<readonly Entry[], void> {
    const heads: Head[] = [];
    for (const store of stores) {
      const head: Head = { store, end: 0 };
      if (await answers(this.#begin(head))) heads.push(head);
    }
    for (;;) {
      // A store may lack chunks that another has, so the earliest chunk of all goes first.
      const [head] = heads.filter(({ chunk }) => chunk !== undefined).sort(byTime);
      if (head?.chunk === undefined) return;
      const { header, lines, sequence } = head.chunk;
      const [key, time] = [runKey(header), lastTime(lines)];
      const after = this.#reached.get(key) ?? "";
      if ((await this.#selection.accepts(header, time)) && time > after) {
        this.#reached.set(key, time);
        const fresh = parseLines(lines).filter((line) => line.time > after && matches(this.#filter, line));
        yield fresh.map((line) => ({ header, line }));
      }
      this.#positions.set(head.store.address, sequence);
      await answers(this.#advance(head));
    }
  }

  async #begin(head: Head): Promise<void> {
    const { address } = head.store;
    head.end = await head.store.lastSequence();
    // What a store held before it first answered is the past. One that has lost its data begins again at 1.
    const known = this.#positions.get(address) ?? head.end;
    this.#positions.set(address, known > head.end ? 0 : known);
    await this.#advance(head);
  }

  async #advance(head: Head): Promise<void> {
    const { store, end } = head;
    const position = this.#positions.get(store.address) ?? 0;
    head.chunk = undefined;
    const message = position < end ? await store.next(filterOf(this.#selection), position + 1) : undefined;
    if (message === undefined || message.sequence > end) this.#positions.set(store.address, end);
    else head.chunk = { ...decodeChunk(message.bytes), sequence: message.sequence };
  }

  async #findRuns(store: LogStore): Promise<void> {
    const position = await store.lastSequence();
    const subjects = await store.subjects(filterOf(this.#selection));
    if (subjects.length > runsMax)
      throw new AppError("logs.too-many", `more than ${runsMax} containers have logs: name a workload or a pod`);
    const found: (StoredRun | undefined)[] = [];
    for (let at = 0; at < subjects.length; at += lookupsAtOnceMax) {
      const some = subjects.slice(at, at + lookupsAtOnceMax);
      found.push(...(await Promise.all(some.map((subject) => this.#lookUp(store, subject)))));
    }
    this.#positions.set(store.address, position);
    for (const run of found.filter((one) => one !== undefined)) {
      const key = runKey(run.header);
      if (run.lastTime > (this.#reached.get(key) ?? "")) this.#reached.set(key, run.lastTime);
      if (run.lastTime >= this.#filter.since) this.runs.push(run);
    }
  }

  async #lookUp(store: LogStore, subject: string): Promise<StoredRun | undefined> {
    const message = await store.last(subject);
    if (message === undefined) return undefined;
    const { header, lines } = decodeChunk(message.bytes);
    const time = lastTime(lines).split("").join(""); // not a slice, which would keep the chunk in memory
    if (!(await this.#selection.accepts(header, time))) return undefined;
    return { store, subject, header, lastSequence: message.sequence, lastTime: time };
  }
}

/** The next unread chunk of a store, up to the sequence number `end`. */
type Head = {
  readonly store: LogStore;
  end: number;
  chunk?: { readonly header: ChunkHeader; readonly lines: string; readonly sequence: number } | undefined;
};

function byTime(a: Head, b: Head): number {
  return lastTime(a.chunk?.lines ?? "") < lastTime(b.chunk?.lines ?? "") ? -1 : 1;
}

/** False if the store is unavailable. */
export async function answers(call: Promise<unknown>): Promise<boolean> {
  try {
    await call;
    return true;
  } catch (error) {
    if (error instanceof AppError && error.code === "logs.unavailable") return false;
    throw error;
  }
}
