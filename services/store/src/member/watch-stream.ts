// One Watch RPC: its watchers, its output with backpressure, and the pump that lets watchers catch up. Nothing is
// buffered while the transport is blocked: watchers with new events fall back to their cursor. Control responses
// (created, canceled, progress) are sent in the order of their causes. The hub owns it.
import {
  type PinnedRevision,
  readWatchCreate,
  selectEvents,
  selectEventsInSteps,
  type WatchSelection,
} from "@keelson/etcd";
import type { RevisionRecord, StoredRevision } from "@keelson/mvcc";
import type { Timer } from "@keelson/ports";
import { etcdserverpb, type ExactInt64 } from "@keelson/wire";
import {
  catchUpEventsMax,
  catchUpGraceMs,
  catchUpRevisionsMax,
  congestionPollMs,
  fragmentHeadroomBytes,
  watchersPerStreamMax,
  watchResponseBytes,
} from "./limits.ts";
import { sendPagedResponse, type WatchSink } from "./paged-watch-response.ts";
import { loopErrors, toRpcError } from "./store-errors.ts";
import type { WatchHub, WatchHubOptions } from "./watch-hub.ts";
import { selectionName } from "./watch-index.ts";

type Response = Omit<Parameters<typeof etcdserverpb.WatchResponse.encode>[0], "header">;
type CreateRequest = etcdserverpb.WatchCreateRequest;

/** Encoded events of whole revisions. With `paged`, that revision comes next, and has several pages for the watcher. */
type Selected = { readonly events: readonly Uint8Array[]; readonly paged?: StoredRevision };

/** The watch id that etcd uses in responses that belong to no watcher. */
const noWatchId = -1;

const reasons = {
  duplicateId: "mvcc: duplicate watch ID provided on the WatchStream",
  tooMany: "etcdserver: too many requests",
} as const;

export interface Watcher {
  readonly stream: WatchStream;
  readonly id: ExactInt64;
  readonly selection: WatchSelection;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
  /** The lowest revision it has not seen. Exact only while it lags; at the head it is a lower bound. */
  next: number;
  lagging: boolean;
  /** Got events since the last progress tick. */
  active: boolean;
}

export class WatchStream {
  readonly #hub: WatchHub;
  readonly #state: WatchHubOptions["state"];
  readonly #sink: WatchSink;
  readonly #watchers = new Map<ExactInt64, Watcher>();
  readonly #lagging = new Set<Watcher>();
  #nextId = 0;
  #blocked = false;
  /** While a revision is being sent in pages: the control responses that must wait for its end. */
  #held: Uint8Array[] | undefined;
  #pagesSent: Promise<void> | undefined;
  /** Keeps compacted revisions readable for the lagging watchers: see `pinHistory`. */
  #history: { readonly pinned: PinnedRevision; readonly expiry: Timer } | undefined;
  #pumping = false;
  #closed = false;
  #progressTimer: Timer | undefined;

  constructor(hub: WatchHub, sink: WatchSink) {
    this.#hub = hub;
    this.#state = hub.options.state;
    this.#sink = sink;
  }

  get blocked(): boolean {
    return this.#blocked || this.#held !== undefined || this.#sink.isCongested?.() === true;
  }

  get laggingCount(): number {
    return this.#lagging.size;
  }

  /** Resolves once the transport takes more; the reader of requests waits for it before the next one. */
  async ready(): Promise<void> {
    if (this.#held !== undefined) await this.#pagesSent;
    if (this.#blocked) await this.#sink.drained();
  }

  /** `refusal` is the reason why the caller is not authorized to create this watch. */
  handle(request: etcdserverpb.WatchRequest, refusal?: string): void {
    if (this.#closed) return; // closed during authentication
    if (request.createRequest !== undefined) this.#create(request.createRequest, refusal);
    else if (request.cancelRequest !== undefined) this.#cancel(request.cancelRequest.watchId);
    else if (request.progressRequest !== undefined) {
      this.#hub.owingProgress.add(this);
      this.answerProgress();
    }
  }

  /** Answers a waiting progress request as soon as every watcher has seen everything up to now. */
  answerProgress(): void {
    if (!this.#hub.owingProgress.has(this) || this.#lagging.size > 0) return;
    for (const watcher of this.#watchers.values()) if (watcher.next > this.#state.revision + 1) return;
    this.#hub.owingProgress.delete(this);
    this.#send({ watchId: noWatchId });
  }

  /** `shared` caches the encoded response by watch id, for other watchers with the same events. */
  sendEvents(watcher: Watcher, events: readonly Uint8Array[], shared?: Map<ExactInt64, Uint8Array>): void {
    watcher.active = true;
    this.#hub.eventsSent.add(events.length);
    const limit = this.#hub.options.maxRequestBytes + fragmentHeadroomBytes;
    if (!watcher.fragment || events.length < 2 || totalBytes(events) < limit) {
      let response = shared?.get(watcher.id);
      if (response === undefined) {
        response = this.#encode({ watchId: watcher.id, events });
        shared?.set(watcher.id, response);
      }
      this.#write(response);
      return;
    }
    let part: Uint8Array[] = [];
    let bytes = 0;
    for (const event of events) {
      if (part.length > 0 && bytes + event.length >= limit) {
        this.#send({ watchId: watcher.id, events: part, fragment: true });
        part = [];
        bytes = 0;
      }
      part.push(event);
      bytes += event.length;
    }
    this.#send({ watchId: watcher.id, events: part });
  }

  /** Takes a watcher off the head: it goes on from `next` by reading the log. */
  lag(watcher: Watcher, next: number): void {
    watcher.next = Math.max(watcher.next, next);
    watcher.lagging = true;
    this.#hub.synced.delete(watcher);
    this.#lagging.add(watcher);
    this.#pump();
  }

  /**
   * Keeps the revisions from `from` on until all watchers have caught up, or the grace period ends. A large revision takes
   * watchers off the head however fast their client reads, so a compaction right after it must not end them.
   */
  pinHistory(from: number): void {
    if (this.#lagging.size === 0 || this.#history !== undefined) return;
    const { state, clock } = this.#hub.options;
    const expiry = clock.after(catchUpGraceMs, () => this.#releaseHistory());
    this.#history = { pinned: state.pinRetained(from), expiry };
  }

  #releaseHistory(): void {
    this.#history?.pinned.release();
    this.#history?.expiry.cancel();
    this.#history = undefined;
  }

  /** Every watcher at the head has missed the revisions from `next` on (a snapshot was installed). */
  fallBehind(next: number): void {
    this.#releaseHistory();
    for (const watcher of this.#watchers.values()) if (!watcher.lagging) this.lag(watcher, next);
  }

  close(): void {
    this.#closed = true;
    this.#progressTimer?.cancel();
    for (const watcher of [...this.#watchers.values()]) this.#remove(watcher);
    this.#hub.streams.delete(this);
    this.#hub.owingProgress.delete(this);
  }

  #create(request: CreateRequest, refusal: string | undefined): void {
    const creation = readWatchCreate(request);
    const cancelReason = refusal ?? (creation.ok ? this.#refusal(request) : creation.cancelReason);
    if (!creation.ok || cancelReason !== undefined) {
      this.#send({ watchId: noWatchId, created: true, canceled: true, cancelReason });
      return;
    }
    const id = request.watchId === 0 ? this.#freeId() : request.watchId;
    const { revision, compactedRevision } = this.#state;
    this.#send({ watchId: id, created: true });
    const start = creation.startRevision;
    if (start > 0 && start < compactedRevision) {
      this.#send({ watchId: id, canceled: true, compactRevision: compactedRevision });
      return;
    }
    const { selection } = creation;
    const { fragment, progressNotify } = request;
    const next = start === 0 ? revision + 1 : start;
    const watcher = { stream: this, id, selection, fragment, progressNotify, next, lagging: false, active: false };
    this.#watchers.set(id, watcher);
    this.#hub.watcherCount++;
    if (selection.prevKv) this.#hub.prevKvWatcherCount++;
    if (next > revision) this.#hub.synced.add(watcher);
    else this.lag(watcher, next);
    if (watcher.progressNotify) this.#progressTimer ??= this.#scheduleProgress();
  }

  #refusal(request: CreateRequest): string | undefined {
    if (request.watchId !== 0 && this.#watchers.has(request.watchId)) return reasons.duplicateId;
    return this.#watchers.size >= watchersPerStreamMax ? reasons.tooMany : undefined;
  }

  #freeId(): number {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #cancel(id: ExactInt64): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    this.#remove(watcher);
    this.#send({ watchId: id, canceled: true });
    this.answerProgress();
  }

  #remove(watcher: Watcher): void {
    if (watcher.lagging) this.#lagging.delete(watcher);
    else this.#hub.synced.delete(watcher);
    this.#watchers.delete(watcher.id);
    this.#hub.watcherCount--;
    if (watcher.selection.prevKv) this.#hub.prevKvWatcherCount--;
    if (this.#lagging.size === 0) this.#releaseHistory();
  }

  #pump(): void {
    if (this.#pumping || this.#closed) return;
    this.#pumping = true;
    this.#hub.turns.soon(() => this.#pumpStep());
  }

  /** One step of one watcher per turn, so that neither other streams nor other watchers wait. */
  #pumpStep(): void {
    this.#pumping = false;
    if (this.#closed || this.#blocked || this.#held !== undefined) return; // unblocking starts it again
    if (this.#sink.isCongested?.() === true) return this.#pumpLater();
    const watcher = this.#lagging.values().next().value;
    if (watcher === undefined) return;
    this.#lagging.delete(watcher);
    try {
      if (this.#catchUp(watcher)) this.#lagging.add(watcher);
    } catch (error) {
      if (this.#hub.options.valueRepairs?.claim(error) === undefined) throw error;
      this.#blocked = true; // until its owner closes it
      return this.#sink.fail?.(error);
    }
    if (this.#lagging.size > 0) return this.#pump();
    this.#releaseHistory();
    this.answerProgress();
  }

  /** Nothing tells a stream that the others of its connection have been read. */
  #pumpLater(): void {
    this.#pumping = true;
    this.#hub.options.clock.after(congestionPollMs, () => this.#pumpStep());
  }

  /** Sends the next piece of history. Returns whether the watcher still lags. */
  #catchUp(watcher: Watcher): boolean {
    const name = `${watcher.next}/${watcher.id}/${selectionName(watcher.selection)}`;
    const known = watcher.fragment ? undefined : this.#hub.catchUps.get(name);
    if (known !== undefined) {
      watcher.active = true;
      watcher.next = known.next;
      this.#hub.eventsSent.add(known.events);
      this.#write(known.response);
      return this.#stillLags(watcher);
    }
    const { compactedRevision, retainedRevision } = this.#state;
    const records = this.#hub.readRecent(watcher, catchUpRevisionsMax);
    const oldest = this.#history === undefined ? compactedRevision : retainedRevision;
    if (records === undefined && watcher.next < oldest) {
      this.#remove(watcher);
      this.#send({ watchId: watcher.id, canceled: true, compactRevision: compactedRevision });
      return false;
    }
    const { events, paged } = records === undefined ? this.#readStored(watcher) : selectRecent(watcher, records);
    if (paged !== undefined && events.length === 0) {
      this.#pagesSent = this.#sendPaged(watcher, paged);
      return true;
    }
    if (events.length > 0) {
      const responses = new Map<ExactInt64, Uint8Array>();
      this.sendEvents(watcher, events, responses);
      const response = responses.get(watcher.id);
      if (response !== undefined && !watcher.fragment) {
        this.#hub.catchUps.set(name, { response, events: events.length, next: watcher.next });
      }
    }
    return this.#stillLags(watcher);
  }

  /** Selects a response's events from storage, and moves the watcher past them. */
  #readStored(watcher: Watcher): Selected {
    const state = this.#state;
    const events: Uint8Array[] = [];
    for (let bytes = 0, examined = 0; bytes < watchResponseBytes && examined < catchUpEventsMax;) {
      const stored = state.openRevisionFrom(watcher.next);
      if (stored === undefined) {
        // The revisions do not exist (a restore bumped the revision), or the watch starts in the future.
        watcher.next = Math.max(watcher.next, state.revision + 1);
        break;
      }
      const [page = [], secondPage] = selectEventsInSteps(stored, watcher.selection, state.stepSize);
      if (secondPage !== undefined) return { events, paged: stored };
      events.push(...page);
      bytes += totalBytes(page);
      examined += stored.eventCount;
      watcher.next = stored.revision + 1;
    }
    return { events };
  }

  /**
   * The stream counts as blocked meanwhile. A client joins a fragment with the next response, even one for another watcher, and a
   * message that is sent in pieces cannot be interrupted at all.
   */
  async #sendPaged(watcher: Watcher, stored: StoredRevision): Promise<void> {
    const { turns, options } = this.#hub;
    const { state, clock, header, maxRequestBytes } = options;
    const pinned = state.pinRetained(stored.revision);
    const held: Uint8Array[] = [];
    this.#held = held;
    try {
      const events = await sendPagedResponse({
        stored,
        pinned,
        clock,
        stepSize: state.stepSize,
        sink: this.#sink,
        selection: watcher.selection,
        common: { header: header(), watchId: watcher.id },
        fragmentBytes: watcher.fragment ? maxRequestBytes + fragmentHeadroomBytes : undefined,
        pause: async () => {
          await turns.next();
          if (this.#closed) throw toRpcError(loopErrors.callerGone);
        },
      });
      this.#hub.eventsSent.add(events);
      watcher.active ||= events > 0;
      watcher.next = stored.revision + 1;
      this.#held = undefined;
      for (const response of held) this.#write(response);
      this.#pump();
    } catch (error) {
      this.#sink.fail?.(error); // the stream stays blocked until its owner closes it
    } finally {
      pinned.release();
    }
  }

  /** Returns a caught-up watcher to the head. True when it still lags. */
  #stillLags(watcher: Watcher): boolean {
    if (watcher.next <= this.#state.revision) return true;
    watcher.lagging = false;
    this.#hub.synced.add(watcher);
    return false;
  }

  #scheduleProgress(): Timer {
    const { clock, progressNotifyMs } = this.#hub.options;
    return clock.after(progressNotifyMs * (1 + this.#hub.prng.float() / 10), () => {
      for (const watcher of this.#watchers.values()) {
        if (!watcher.progressNotify) continue;
        const due = !watcher.active && !watcher.lagging && watcher.next <= this.#state.revision + 1;
        watcher.active = false;
        if (due && !this.blocked) this.#send({ watchId: watcher.id });
      }
      this.#progressTimer = this.#scheduleProgress();
    });
  }

  #send(response: Response): void {
    this.#write(this.#encode(response));
  }

  #encode(response: Response): Uint8Array {
    // As in etcd, the response that reports the compacted revision has no header revision.
    const header = this.#hub.options.header(response.compactRevision === undefined ? undefined : 0);
    return etcdserverpb.WatchResponse.encode({ ...response, header });
  }

  #write(bytes: Uint8Array): void {
    if (this.#closed) return;
    if (this.#held !== undefined) this.#held.push(bytes);
    else if (!this.#sink.send(bytes) && !this.#blocked) {
      this.#blocked = true;
      void this.#sink.drained().then(() => {
        this.#blocked = false;
        this.#pump();
      });
    }
  }
}

/** As `#readStored`, from the decoded revisions whose encodings all watchers share. */
function selectRecent(watcher: Watcher, records: readonly RevisionRecord[]): Selected {
  const events: Uint8Array[] = [];
  let bytes = 0;
  for (const record of records) {
    const selected = selectEvents(record, watcher.selection);
    events.push(...selected);
    bytes += totalBytes(selected);
    watcher.next = record.revision + 1;
    if (bytes >= watchResponseBytes) break;
  }
  return { events };
}

function totalBytes(parts: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const part of parts) bytes += part.length;
  return bytes;
}
