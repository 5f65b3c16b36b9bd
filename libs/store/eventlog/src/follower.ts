// Turns messages that may be lost, repeated, reordered or stale into every revision once and in order. Pure:
// messages, answers and time are arguments, effects are taken out. A full follower has one chain over all
// revisions, a filtered one has a chain per resource (a message of several resources carries no values, so
// every chain stands alone). Called by the loops in eventlog-loops and by the simulator.
import { assert, backoffMs, must, withJitter } from "@keelson/base";
import type { Beacon, Envelope, RevisionRecord } from "@keelson/wire";
import { decodeBeacon, decodeEnvelope, peekRevision } from "@keelson/wire";
import { BusHealth } from "./bus-health.ts";
import {
  type FollowerCounts,
  type FollowerEffect,
  type FollowerOptions,
  wholeLog,
  zeroCounts,
} from "./follower-effects.ts";
import { type EventLogLimits, eventLogLimits } from "./limits.ts";
import { LineageFilter } from "./lineage-filter.ts";
import { Reader } from "./reader.ts";

export class EventFollower {
  readonly counts: FollowerCounts = { ...zeroCounts };
  readonly #limits: EventLogLimits;
  readonly #options: FollowerOptions;
  readonly #readers: readonly Reader[];
  readonly #byResource: ReadonlyMap<string, Reader>;
  readonly #full: Reader | undefined;
  readonly #bus: BusHealth;
  readonly #lineage: LineageFilter | undefined;
  readonly #effects: FollowerEffect[] = [];
  #nextId = 1;
  #isPressed = false;
  #clusterId: string | undefined;
  #statusDueAt: number;
  #foreignDueAt = 0;

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#limits = { ...eventLogLimits, ...options.limits };
    this.#bus = new BusHealth({ present: options.bus, now: options.now, limits: this.#limits });
    this.#lineage = options.lineage === true ? new LineageFilter(this.#limits) : undefined;
    this.#readers = (options.resources ?? [wholeLog]).map((resource) => new Reader(resource));
    this.#byResource = new Map(this.#readers.map((reader) => [reader.resource, reader]));
    this.#full = options.resources === undefined ? this.#readers[0] : undefined;
    this.#statusDueAt = options.now;
  }

  get head(): number {
    return this.#bus.head;
  }

  get held(): number {
    return this.#readers.reduce((sum, reader) => sum + reader.chain.heldCount, 0);
  }

  /** Highest revision up to which every started chain is complete; 0 while none is started. */
  get watermark(): number {
    const started = this.#readers.filter((reader) => reader.chain.started);
    return started.length === 0 ? 0 : Math.min(...started.map((reader) => reader.chain.complete));
  }

  watermarkOf(resource: string): number {
    const reader = this.#byResource.get(resource);
    return reader?.chain.started === true ? reader.chain.complete : 0;
  }

  /** The least direct source of any started chain. */
  get source(): "live" | "js" | "watch" | "none" {
    const kinds = new Set(this.#readers.filter((r) => r.chain.started).map((reader) => reader.source.kind));
    if (kinds.size === 0 || kinds.has("none")) return "none";
    if (kinds.has("watch") || kinds.has("pause")) return "watch";
    return kinds.has("js") ? "js" : "live";
  }

  /** True when a timer is due before the time that `restMs` returned. */
  get isPressed(): boolean {
    return this.#isPressed;
  }

  /** The time until the next `tick`, unless a beacon comes first. Call it right after `tick`. */
  restMs(now: number): number {
    const { watchdogRestMaxMs, watchdogTickMs } = this.#limits;
    this.#isPressed = false;
    const isQuiet = this.#readers.every((reader) => reader.isQuiet(this.#target(reader)));
    const quietMs = isQuiet ? this.#bus.quietMs(now) : 0;
    const statusMs = this.#options.status ? this.#statusDueAt - now : watchdogRestMaxMs;
    const restMs = Math.max(watchdogTickMs, Math.min(quietMs, statusMs, watchdogRestMaxMs));
    this.#bus.rest(now + restMs - watchdogTickMs);
    return restMs;
  }

  takeEffects(): readonly FollowerEffect[] {
    return this.#effects.splice(0);
  }

  /** The state of `resource` was read at `revision`; everything later is delivered. */
  start(resource: string, revision: number, now: number): void {
    const reader = must(this.#byResource.get(resource), "a follower is started for a resource it follows");
    this.#close(reader);
    reader.chain.start(revision);
    reader.everStarted = true;
    reader.source = { kind: "live" };
    reader.behindSince = undefined;
    this.#drain(reader);
    this.#supervise(reader, now);
  }

  /** A message of the live subjects. */
  live(bytes: Uint8Array, now: number): void {
    const revision = peekRevision(bytes);
    if (revision !== undefined && this.#readers.every(({ chain }) => chain.started && revision <= chain.last)) {
      this.counts.duplicates++;
      return;
    }
    const envelope = decodeEnvelope(bytes);
    if (envelope === undefined) {
      this.counts.undecodable++;
      return;
    }
    if (!this.#ours(envelope, now)) return;
    this.#bus.sawTerm(envelope.record.term, now);
    if (this.#full !== undefined) this.#offer(this.#full, envelope, bytes.length, now);
    else
      for (const resource of envelope.record.prev.keys()) {
        const reader = this.#byResource.get(resource);
        if (reader !== undefined) this.#offer(reader, envelope, bytes.length, now);
      }
    // No later message can bring the values that a reference leaves out, so the repair does not wait for a tick.
    if (envelope.reference)
      for (const reader of this.#readers) if (reader.wanted > reader.chain.last) this.#supervise(reader, now);
  }

  beacon(bytes: Uint8Array, now: number): void {
    const beacon = decodeBeacon(bytes);
    if (beacon === undefined) {
      this.counts.undecodable++;
      return;
    }
    if (!this.#ours(beacon, now)) return;
    if (this.#bus.accept(beacon, now)) this.#mark(beacon);
    else this.counts.staleBeacons++;
  }

  /** Records a disconnect or reconnect of the bus. On a disconnect, live chains switch to a watch at once. */
  connection(open: boolean, now: number): void {
    this.#bus.connection(open, now);
    for (const reader of this.#readers) this.#supervise(reader, now);
  }

  /** Answer to `ask-status`. */
  status(store: { readonly clusterId: string; readonly revision: number }, now: number): void {
    if (this.#clusterId !== undefined && this.#clusterId !== store.clusterId) {
      this.#restart(store.clusterId, now);
      return;
    }
    this.#clusterId = store.clusterId;
    this.#bus.storeIsAt(store.revision, now);
  }

  /** Answer to `ask-lineage`. */
  lineage(id: string, now: number): void {
    if (this.#lineage?.answered(id) === true) this.#restart(undefined, now);
  }

  /** A record from the watch `id`. */
  repaired(id: number, record: RevisionRecord, now: number): void {
    const reader = this.#fedBy(id);
    if (reader === undefined || reader.source.kind !== "watch") return;
    if (reader === this.#full && record.revision > reader.chain.last + 1) {
      this.#pause(reader, now); // revisions are consecutive, so this source is faulty
      return;
    }
    reader.source.progressAt = now;
    reader.failures = 0;
    if (!reader.chain.follow(record.revision)) return;
    const previous = reader === this.#full ? record.revision - 1 : record.prev.get(reader.resource);
    this.#effects.push({ kind: "deliver", resource: reader.resource, record: reader.withCause(record), previous });
    this.#drain(reader);
  }

  /** The watch `id` has delivered everything up to `revision`. */
  repairProgress(id: number, revision: number, now: number): void {
    const reader = this.#fedBy(id);
    if (reader === undefined || reader.source.kind !== "watch") return;
    if (reader === this.#full && revision > reader.chain.last) return; // every revision has a record, so one is missing
    reader.source.progressAt = now;
    reader.failures = 0;
    if (reader !== this.#full) reader.chain.advance(revision);
    this.#drain(reader);
  }

  /** The history that watch `id` was asked for is gone. */
  repairCompacted(id: number): void {
    const reader = this.#fedBy(id);
    if (reader !== undefined) this.#snapshot(reader, "compacted");
  }

  repairFailed(id: number, now: number): void {
    const reader = this.#fedBy(id);
    if (reader !== undefined) this.#pause(reader, now);
  }

  /** A message of the replay `id`. */
  replayed(
    id: number,
    message: { readonly data: Uint8Array; readonly streamSequence: number; readonly consumerSequence: number },
    now: number,
  ): void {
    const reader = this.#fedBy(id);
    if (reader === undefined || reader.source.kind !== "js") return;
    const envelope = decodeEnvelope(message.data);
    const isNext = message.consumerSequence === reader.source.consumerSequence + 1;
    const isOurs = envelope?.clusterId === this.#clusterId && this.#lineage?.admits(envelope?.lineage) !== false;
    if (envelope === undefined || !isNext || !isOurs || !this.#bus.isAt(envelope, message.streamSequence)) {
      this.replayFailed(id, now);
      return;
    }
    reader.source.consumerSequence = message.consumerSequence;
    const { revision } = envelope.record;
    if (revision <= reader.chain.last) return;
    if (envelope.reference || revision > reader.chain.last + 1) {
      this.replayFailed(id, now);
      return;
    }
    reader.source.progressAt = now;
    reader.chain.follow(revision);
    this.#effects.push({ kind: "deliver", resource: reader.resource, record: envelope.record, previous: revision - 1 });
    this.#drain(reader);
  }

  /** The replay `id` failed. The chain continues from the store. */
  replayFailed(id: number, now: number): void {
    const reader = this.#fedBy(id);
    if (reader === undefined) return;
    this.counts.failedReplays++;
    reader.avoidReplay = true;
    this.#close(reader);
    this.#openWatch(reader, now);
  }

  /** To be called after each beacon, when `restMs` is over, and `watchdogTickMs` after `isPressed` became true. */
  tick(now: number): void {
    this.#bus.turn(now);
    for (const reader of this.#readers) {
      reader.chain.settle();
      this.#supervise(reader, now);
    }
    if (this.#lineage?.takeQuestion(now) === true) this.#effects.push({ kind: "ask-lineage" });
    if (this.#options.status && now >= this.#statusDueAt) {
      this.#statusDueAt = now + this.#limits.crossCheckMs;
      this.#effects.push({ kind: "ask-status" });
    }
  }

  #offer(reader: Reader, envelope: Envelope, size: number, now: number): void {
    const { record } = envelope;
    const { revision } = record;
    const previous = reader === this.#full ? revision - 1 : must(record.prev.get(reader.resource), "touched");
    if (previous >= revision) {
      this.counts.undecodable++;
      return;
    }
    if (envelope.reference || (reader !== this.#full && record.prev.size > 1)) {
      reader.reference = record;
      if (!reader.chain.started || revision > reader.chain.last) this.#want(reader, revision);
      return;
    }
    switch (reader.chain.offer(previous, revision, { item: record, bytes: size })) {
      case "fits":
        this.#drain(reader);
        return;
      case "duplicate":
        this.counts.duplicates++;
        return;
      case "contradiction":
        this.counts.contradictions++;
        this.#want(reader, revision);
        return;
      case "held":
        if (reader.chain.started && reader.catchUpAt === undefined && reader.source.kind === "live") {
          this.counts.gaps++;
          reader.catchUpAt = now + this.#options.prng.below(this.#limits.catchUpJitterMs + 1);
          this.#isPressed = true;
        }
        this.#boundHeld(reader);
    }
  }

  #boundHeld(reader: Reader): void {
    const bytes = this.#readers.reduce((sum, { chain }) => sum + chain.heldBytes, 0);
    if (this.held <= this.#limits.heldMessagesMax && bytes <= this.#limits.heldBytesMax) return;
    this.counts.heldDropped += reader.chain.heldCount;
    this.#want(reader, reader.chain.heldUpTo);
    reader.chain.dropHeld();
  }

  #want(reader: Reader, revision: number): void {
    reader.wanted = Math.max(reader.wanted, revision);
    this.#isPressed = true;
  }

  #drain(reader: Reader): void {
    for (let next = reader.chain.next(); next !== undefined; next = reader.chain.next()) {
      const { item, revision, previous } = next;
      assert(item.revision === revision, "a held record has the revision it was held under", { revision });
      this.#effects.push({ kind: "deliver", resource: reader.resource, record: item, previous });
    }
    if (reader.chain.heldCount === 0) reader.catchUpAt = undefined;
  }

  /** Advances watermarks from a beacon's resource heads, for chains that have applied everything up to their head. */
  #mark(beacon: Beacon): void {
    const heads = this.#bus.headsOf(beacon.head);
    if (this.#full !== undefined || heads === undefined) return;
    for (const { chain, resource, wanted, source } of this.#readers) {
      if (source.kind !== "live") continue; // the repair source is authoritative and detects compaction
      const reached = chain.last >= (heads.get(resource) ?? 0) && chain.last >= wanted;
      if (reached && chain.heldCount === 0) chain.mark(beacon.head);
    }
  }

  #supervise(reader: Reader, now: number): void {
    const { source, chain } = reader;
    switch (source.kind) {
      case "none":
        return;
      case "live":
        if (this.#bus.down(now)) this.#openWatch(reader, now);
        else if (reader.isGapDue(this.#target(reader), now, this.#limits.tailLagMs)) this.#catchUp(reader, now);
        return;
      case "pause":
        if (this.#canGoLive(reader, now)) reader.source = { kind: "live" };
        else if (now >= source.untilMs) this.#catchUp(reader, now);
        return;
      case "js":
        if (this.#canGoLive(reader, now)) this.#toLive(reader);
        else if (now - source.progressAt > this.#limits.replayStallMs || this.#bus.down(now))
          this.replayFailed(source.id, now);
        return;
      case "watch":
        if (this.#canGoLive(reader, now)) this.#toLive(reader);
        else if (this.#target(reader) > chain.last && now - source.progressAt > this.#limits.repairStallMs) {
          this.#pause(reader, now);
        }
    }
  }

  /** The highest revision of this chain that is known to exist. */
  #target(reader: Reader): number {
    if (reader === this.#full) return Math.max(this.#bus.head, reader.wanted);
    return Math.max(this.#bus.heads?.get(reader.resource) ?? 0, reader.wanted);
  }

  /** True when live messages alone suffice: the bus is up and no known revision is missing. */
  #canGoLive(reader: Reader, now: number): boolean {
    if (!this.#bus.up(now) || reader.chain.heldCount > 0) return false;
    // If its history is compacted, only the watch can tell what is missing. A restored store looks like this.
    if (reader.chain.complete + 1 < this.#bus.compacted) return false;
    if (reader !== this.#full && this.#bus.heads === undefined) return false;
    return this.#target(reader) <= reader.chain.last;
  }

  #catchUp(reader: Reader, now: number): void {
    const { last, heldUpTo } = reader.chain;
    const gap = Math.max(this.#target(reader), heldUpTo) - last;
    const { stream } = this.#bus;
    const sequence = stream === undefined ? 0 : last + 1 - stream.base;
    const replay = this.#options.replay && reader === this.#full && this.#bus.up(now) && !reader.avoidReplay;
    if (!replay || gap <= this.#limits.smallGapRevisions || sequence < 1) this.#openWatch(reader, now);
    else {
      const id = this.#nextId++;
      this.counts.replays++;
      reader.source = { kind: "js", id, progressAt: now, consumerSequence: 0 };
      this.#effects.push({ kind: "open-replay", id, sequence });
    }
  }

  #openWatch(reader: Reader, now: number): void {
    const id = this.#nextId++;
    this.counts.watches++;
    reader.catchUpAt = undefined;
    reader.behindSince = undefined;
    reader.source = { kind: "watch", id, progressAt: now, consumerSequence: 0 };
    // An idle resource's last change may be long compacted, but its watermark is not.
    const after = reader === this.#full ? reader.chain.last : reader.chain.complete;
    this.#effects.push({ kind: "open-watch", id, resource: reader.resource, after });
  }

  #pause(reader: Reader, now: number): void {
    this.#close(reader);
    this.counts.repairFailures++;
    const { repairBackoffMinMs, repairBackoffMaxMs } = this.#limits;
    const wait = backoffMs(++reader.failures, repairBackoffMinMs, repairBackoffMaxMs);
    reader.source = { kind: "pause", untilMs: now + withJitter(wait, this.#options.prng) };
    this.#isPressed = true;
  }

  #toLive(reader: Reader): void {
    this.#close(reader);
    reader.goLive();
  }

  #close(reader: Reader): void {
    if (reader.source.kind === "watch" || reader.source.kind === "js")
      this.#effects.push({ kind: "close", id: reader.source.id });
  }

  #snapshot(reader: Reader, reason: string): void {
    this.#close(reader);
    reader.chain.suspend();
    reader.source = { kind: "none" };
    this.counts.snapshots++;
    this.#effects.push({ kind: "snapshot", resource: reader.resource, reason });
  }

  #fedBy(id: number): Reader | undefined {
    return this.#readers.find(({ source }) => (source.kind === "watch" || source.kind === "js") && source.id === id);
  }

  /** Drops messages of another cluster and asks the store for the current cluster id, so that histories never mix. */
  #ours({ clusterId, lineage }: Envelope | Beacon, now: number): boolean {
    if (this.#lineage?.admits(lineage) === false) {
      this.counts.foreign++;
      return false;
    }
    if (this.#clusterId === undefined) this.#clusterId = clusterId;
    if (clusterId === this.#clusterId) return true;
    this.counts.foreign++;
    if (now < this.#foreignDueAt) return false;
    this.#foreignDueAt = now + this.#limits.crossCheckMs;
    if (this.#options.status) this.#effects.push({ kind: "ask-status" });
    else this.#restart(clusterId, now);
    return false;
  }

  #restart(clusterId: string | undefined, now: number): void {
    this.#clusterId = clusterId;
    this.#bus.forget();
    this.#foreignDueAt = now + this.#limits.crossCheckMs;
    for (const reader of this.#readers) {
      this.#close(reader);
      reader.reset();
      if (reader.everStarted) this.#snapshot(reader, "the store's cluster changed");
    }
  }
}
