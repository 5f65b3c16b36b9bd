// The watch hub: watchers are cursors over one shared log of applied revisions. A watcher at the head gets events as
// they are applied; one whose stream is blocked, or that starts in the past, reads the log at its own pace (recent
// revisions from memory, older ones from storage) and rejoins the head. An event is encoded once and its bytes are
// shared. Invariants: a watcher sees each matching event once, in order, a revision never split; a progress
// notification at R follows all events <= R, because both take the same path.
import { createPrng, must, type Prng } from "@keelson/base";
import { type ApplyResult, encodeEvents, type StoreState } from "@keelson/etcd";
import type { RevisionRecord, StoredRevision } from "@keelson/mvcc";
import type { Clock, Counter, Metrics } from "@keelson/ports";
import { Turns } from "@keelson/process";
import type { ExactInt64 } from "@keelson/wire";
import type { ValueRepairs } from "../repair/value-repairs.ts";
import { BoundedMap } from "./bounded-map.ts";
import { catchUpCacheMax, watchResponseBytes } from "./limits.ts";
import type { WatchSink } from "./paged-watch-response.ts";
import { RecentLog } from "./recent-log.ts";
import { type Audience, AudienceIndex } from "./watch-index.ts";
import { WatchStream, type Watcher } from "./watch-stream.ts";

export type WatchHubOptions = {
  readonly state: Pick<
    StoreState,
    "revision" | "compactedRevision" | "retainedRevision" | "openRevisionFrom" | "pinRetained" | "stepSize"
  >;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** Seed for the spread of progress notifications. */
  readonly seed: number | string;
  /** Encoded response header at `revision` (default: the current one; 0: none). */
  readonly header: (revision?: number) => Uint8Array;
  readonly maxRequestBytes: number;
  readonly progressNotifyMs: number;
  /** Shared with the member's other background work. Default: its own. */
  readonly turns?: Turns;
  /** With it, a damaged value ends only the streams that need it. */
  readonly valueRepairs?: Pick<ValueRepairs, "claim"> | undefined;
};

/** The events of one batch for one group of watchers, each with its revision. */
type Gathered = { readonly events: Uint8Array[]; readonly revisions: number[] };

/** An encoded response for a watcher that catches up. `next` is the first revision after it. */
type CatchUpResponse = { readonly response: Uint8Array; readonly events: number; readonly next: number };

/** Its public fields are the state that all streams share. Only `WatchStream` changes them. */
export class WatchHub {
  readonly options: WatchHubOptions;
  readonly prng: Prng;
  readonly recent = new RecentLog();
  /** The watchers at the head. */
  readonly synced = new AudienceIndex<Watcher>();
  /**
   * Responses that watchers share when they fall behind together. One stays valid whatever is applied later, because it
   * is a prefix of what follows. Only its header's revision gets old.
   */
  readonly catchUps = new BoundedMap<string, CatchUpResponse>(catchUpCacheMax);
  /** Time-slices the streams that are catching up, so that many of them cannot delay requests. */
  readonly turns: Turns;
  readonly streams = new Set<WatchStream>();
  /** Streams with an unanswered progress request. */
  readonly owingProgress = new Set<WatchStream>();
  readonly eventsSent: Counter;
  watcherCount = 0;
  /** The watchers that have asked for previous values. */
  prevKvWatcherCount = 0;
  /** The last revision that was read without its previous values. */
  #withoutPrevious = 0;
  /** The last revision offered to the watchers at the head. */
  #published: number;

  constructor(options: WatchHubOptions) {
    this.options = options;
    this.prng = createPrng(options.seed);
    this.turns = options.turns ?? new Turns(options.clock);
    this.#published = options.state.revision;
    const { metrics } = options;
    this.eventsSent = metrics.counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.");
    const watchers = metrics.gauge("etcd_debugging_mvcc_watcher_total", "Watchers.");
    const slow = metrics.gauge("etcd_debugging_mvcc_slow_watcher_total", "Watchers that are behind the head.");
    const streams = metrics.gauge("etcd_debugging_mvcc_watch_stream_total", "Watch streams.");
    metrics.onCollect(() => {
      watchers.set(this.watcherCount);
      streams.set(this.streams.size);
      slow.set([...this.streams].reduce((sum, stream) => sum + stream.laggingCount, 0));
    });
  }

  get hasStreams(): boolean {
    return this.streams.size > 0;
  }

  /** A stream that writes to `sink`; the owner passes requests in and closes it. */
  open(sink: WatchSink): WatchStream {
    const stream = new WatchStream(this, sink);
    this.streams.add(stream);
    return stream;
  }

  /** The watcher's next revisions, if `recent` has them with all that it needs. */
  readRecent({ next, selection }: Watcher, limit: number): RevisionRecord[] | undefined {
    return selection.prevKv && next <= this.#withoutPrevious ? undefined : this.recent.read(next, limit);
  }

  /** Hands applied revisions to all watchers at the head. Called in the same turn in which they were applied. */
  publish(results: readonly ApplyResult[]): void {
    const first = this.#published + 1;
    this.#published = this.options.state.revision;
    if (this.watcherCount > 0) this.#offer(results, first);
    // Only a watcher that is behind reads these again. Kept without need, they would die in the old generation.
    if (this.synced.size === this.watcherCount) this.recent.clear();
    for (const stream of this.owingProgress) stream.answerProgress();
  }

  /** The state was replaced by a snapshot: revisions in between were never seen here. */
  reset(): void {
    const next = this.#published + 1;
    this.recent.clear();
    this.catchUps.clear();
    this.#published = this.options.state.revision;
    for (const stream of this.streams) stream.fallBehind(next);
  }

  /** `first` is the first revision of the batch. */
  #offer(results: readonly ApplyResult[], first: number): void {
    const records: RevisionRecord[] = [];
    for (const { madeRevision, revision } of results) {
      if (!madeRevision) continue;
      const stored = must(this.options.state.openRevisionFrom(revision), "an applied revision is in the log");
      const record = this.#readWhole(stored);
      if (record === undefined) {
        this.#dispatch(records.splice(0));
        this.#passOver(stored);
        for (const stream of this.streams) stream.pinHistory(first);
        continue;
      }
      this.recent.push(record);
      records.push(record);
    }
    this.#dispatch(records);
  }

  /**
   * Undefined if it has several pages, or a damaged value. Previous values are read only if a watcher needs them: they lie in
   * old files, so each may take a read from the disk, for which every request would wait.
   */
  #readWhole(stored: StoredRevision): RevisionRecord | undefined {
    const readsPrevious = this.prevKvWatcherCount > 0;
    if (!readsPrevious) this.#withoutPrevious = stored.revision;
    try {
      return stored.readSinglePage({ readsPrevious });
    } catch (error) {
      if (this.options.valueRepairs?.claim(error) === undefined) throw error;
      return undefined;
    }
  }

  /** The watchers of such a revision leave the head, and read it at their own pace. */
  #passOver(stored: StoredRevision): void {
    const { revision } = stored;
    this.recent.push({ revision });
    for (const { selection, members } of this.synced.all()) {
      if (stored.eventsIn(selection.range).next().done === true) continue;
      for (const watcher of members) if (watcher.next <= revision) watcher.stream.lag(watcher, revision);
    }
  }

  #dispatch(records: readonly RevisionRecord[]): void {
    const gathered = new Map<Audience<Watcher>, Gathered>();
    for (const record of records) {
      record.events.forEach((event, i) => {
        this.synced.forEach(event.key, (audience) => {
          const { selection } = audience;
          if (event.type === "put" ? !selection.puts : !selection.deletes) return;
          const bytes = encodeEvents(record, selection)[i];
          if (bytes === undefined) return;
          let batch = gathered.get(audience);
          if (batch === undefined) gathered.set(audience, (batch = { events: [], revisions: [] }));
          batch.events.push(bytes);
          batch.revisions.push(record.revision);
        });
      });
    }
    for (const [audience, batch] of gathered) this.#deliver(audience, batch);
  }

  /**
   * Sends one response, encoded once per watch id, to the watchers that have seen everything before it. If the batch is
   * too large for one response, they read the rest from the log.
   */
  #deliver(audience: Audience<Watcher>, { events, revisions }: Gathered): void {
    const responses = new Map<ExactInt64, Uint8Array>();
    const end = endOfResponse(events, revisions);
    const first = events.slice(0, end);
    const rest = revisions[end];
    for (const watcher of audience.members) {
      const unseen = revisions.findIndex((revision) => revision >= watcher.next);
      const firstRevision = revisions[unseen];
      if (firstRevision === undefined) continue;
      const { stream } = watcher;
      if (stream.blocked || unseen >= end) {
        stream.lag(watcher, firstRevision);
        continue;
      }
      if (unseen > 0) stream.sendEvents(watcher, first.slice(unseen));
      else stream.sendEvents(watcher, first, responses);
      if (rest !== undefined) stream.lag(watcher, rest);
    }
  }
}

/** How many of the events one response takes; whole revisions, at least one. */
function endOfResponse(events: readonly Uint8Array[], revisions: readonly number[]): number {
  let bytes = 0;
  for (let at = 0; at < events.length; at++) {
    if (bytes >= watchResponseBytes && revisions[at] !== revisions[at - 1]) return at;
    bytes += (events[at] as Uint8Array).length;
  }
  return events.length;
}
