// The changes of one GitOps application, read once per request: all changes of a sync ask for the same few of them.
import type { ObjectRef } from "@keelson/findings/object-ref";
import { gitOpsReadsMax, gitOpsRowsMax } from "../limits.ts";
import { keyOfRef } from "../object-keys.ts";
import type { LoadedChange, Reader } from "../reader.ts";
import type { IndexView, Row } from "../revision-index.ts";

type Rows = () => IteratorObject<Row, undefined>;

/** Each request has its own view of the index. */
const histories = new WeakMap<IndexView, Map<string, ApplicationHistory>>();

export function historyOf(reader: Reader, application: ObjectRef): ApplicationHistory {
  const known = histories.get(reader.index) ?? new Map<string, ApplicationHistory>();
  histories.set(reader.index, known);
  const key = keyOfRef(application);
  const cached = known.get(key);
  const history = cached?.revision === reader.index.revision ? cached : new ApplicationHistory(reader, key);
  known.set(key, history);
  return history;
}

class ApplicationHistory {
  /** It has the changes up to this revision. */
  readonly revision: number;
  readonly #reader: Reader;
  /** Newest first, as far as they were needed. */
  readonly #rows: Row[] = [];
  readonly #older: Iterator<Row, unknown>;
  readonly #loaded = new Map<number, Promise<readonly LoadedChange[]>>();

  constructor(reader: Reader, key: string) {
    this.revision = reader.index.revision;
    this.#reader = reader;
    this.#older = reader.index.changesOf(key).take(gitOpsRowsMax);
  }

  /** The application's changes before `row`, newest first and back to its creation, and those after it, oldest first. */
  around(row: Row): { readonly earlier: Rows; readonly later: Rows } {
    let first = 0;
    while ((this.#at(first)?.id ?? -1) >= row.id) first++;
    return { earlier: () => this.#walk(first, 1), later: () => this.#walk(first - 1, -1) };
  }

  /** Those of the first `gitOpsReadsMax` that the caller may read. */
  async *load(rows: IteratorObject<Row, undefined>): AsyncGenerator<LoadedChange, void> {
    for (const row of rows.take(gitOpsReadsMax)) {
      const loaded = this.#loaded.get(row.id) ?? this.#reader.load([row]);
      this.#loaded.set(row.id, loaded);
      yield* await loaded;
    }
  }

  *#walk(start: number, step: 1 | -1): Generator<Row, undefined> {
    for (let index = start, row = this.#at(index); row !== undefined; index += step, row = this.#at(index)) {
      yield row;
      if (row.type !== "update") return;
    }
  }

  #at(index: number): Row | undefined {
    while (index >= this.#rows.length) {
      const next = this.#older.next();
      if (next.done === true) return undefined;
      this.#rows.push(next.value);
    }
    return this.#rows[index];
  }
}
