// The newest revisions, as the event log brings them to the watch cache. A feed that has caught up reads them here, which
// saves it two round trips to the store for each page. Whatever is missing here is read from the store.
import { Deque, startsWithBytes, utf8 } from "@keelson/base";
import type { History, HistorySource, RevisionIndex } from "@keelson/history";
import type { Clock } from "@keelson/ports";
import { erasuresPrefix, type mvccpb, type storepb } from "@keelson/wire";
import { encryptedPrefix } from "../encryption/provider.ts";
import { liveRevisions as limits } from "../limits.ts";

type Kept = { readonly stored: storepb.StoredRevision; readonly bytes: number; readonly atMs: number };

const erasures = utf8(erasuresPrefix);

export class LiveRevisions {
  readonly #history: History;
  readonly #clock: Clock;
  /** Consecutive revisions, the last of which is the watch cache's. */
  readonly #kept = new Deque<Kept>();
  #bytes = 0;
  #index: RevisionIndex | undefined;
  /** Only a scan of the store tells of its lineage and its compactions. */
  #scanDueMs = -Infinity;
  readonly source: HistorySource;

  constructor(history: History, clock: Clock) {
    this.#history = history;
    this.#clock = clock;
    const { source } = history;
    this.source = {
      get: source.get.bind(source),
      range: source.range.bind(source),
      scan: source.scan.bind(source),
      revisions: async (wanted) => {
        const found = wanted.flatMap((revision) => this.#at(revision) ?? []);
        return found.length === wanted.length ? found : source.revisions(wanted);
      },
    };
  }

  /** Takes the watch cache's next revision, or undefined if the cache has advanced without knowing all of it. */
  add(stored: storepb.StoredRevision | undefined): void {
    const isNext = stored !== undefined && (this.#kept.size === 0 || this.#at(stored.revision - 1) !== undefined);
    if (!isNext || stored.events.some(needsStore)) {
      this.#dropWhile(() => true);
      this.#scanDueMs = -Infinity;
      return;
    }
    const bytes = stored.events.reduce((sum, { kv, prevKv }) => sum + sizeOf(kv) + sizeOf(prevKv), 0);
    this.#kept.pushBack({ stored, bytes, atMs: this.#clock.monoMs() });
    this.#bytes += bytes;
    this.#dropWhile(() => this.#bytes > limits.bytesMax || this.#kept.size > limits.countMax);
  }

  /** Brings the history's index up to the watch cache. If it returns false, the caller must scan the store instead. */
  extendIndex(): boolean {
    const { index } = this.#history;
    const nowMs = this.#clock.monoMs();
    this.#dropWhile(({ atMs }) => nowMs - atMs > limits.ageMsMax);
    // The history builds a new index when it finds the store restored.
    if (index !== this.#index) this.add(undefined);
    this.#index = index;
    const first = this.#kept.peekFront()?.stored.revision ?? Infinity;
    if (nowMs >= this.#scanDueMs || first > index.revision + 1) {
      this.#scanDueMs = nowMs + limits.ageMsMax;
      return false;
    }
    for (let next = this.#at(index.revision + 1); next !== undefined; next = this.#at(next.revision + 1))
      index.addRevision({ ...next, keys: next.events.flatMap(({ kv }) => kv ?? []) });
    return true;
  }

  #at(revision: number): storepb.StoredRevision | undefined {
    const offset = revision - (this.#kept.peekFront()?.stored.revision ?? Infinity);
    return offset >= 0 && offset < this.#kept.size ? this.#kept.at(offset).stored : undefined;
  }

  #dropWhile(isDropped: (oldest: Kept) => boolean): void {
    for (let oldest = this.#kept.peekFront(); oldest && isDropped(oldest); oldest = this.#kept.peekFront()) {
      this.#bytes -= oldest.bytes;
      this.#kept.popFront();
    }
  }
}

/** An erasure changes earlier revisions, and a value that could not be decrypted needs a placeholder. */
function needsStore({ kv, prevKv }: mvccpb.Event): boolean {
  return [kv, prevKv].some(
    (one) => one !== undefined && (startsWithBytes(one.key, erasures) || startsWithBytes(one.value, encryptedPrefix)),
  );
}

function sizeOf(kv: mvccpb.KeyValue | undefined): number {
  return kv === undefined ? 0 : kv.key.length + kv.value.length;
}
