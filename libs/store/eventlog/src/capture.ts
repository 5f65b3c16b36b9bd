// The capture side of the publisher: tracks which revisions the JetStream stream holds and backfills the missing ones.
// A resync reads the stream's last message, checks that the stream is still ours, backfills in windows and switches to
// live in one synchronous turn. Errors, timeouts and reconnects all lead to the same resync. Invariants: only
// acknowledgements of the current epoch count, and during a resync live messages carry a fence that cannot match, so
// only the backfill appends to the stream. A stream that no store has created, or whose store runs, is never changed.
// After an erasure the stream is replaced by one that begins later. A purge would leave the values in NATS' files.
import { backoffMs, equalBytes } from "@keelson/base";
import type { PublishAck, StreamState } from "@keelson/ports";
import type { Beacon, Envelope, RevisionRecord } from "@keelson/wire";
import { decodeEnvelope, encodeEnvelope, erasuresResource } from "@keelson/wire";
import type { CaptureEffect, Mode, ResyncStep, StreamProblem } from "./capture-states.ts";
import type { EventLogLimits } from "./limits.ts";
import type { PublisherSource } from "./publisher-source.ts";
import { StreamClaim } from "./stream-claim.ts";
import { creatorOf, describeStream, parseStreamDescription, type StreamIdentity } from "./stream-identity.ts";

/** No stream ever has this last sequence. */
export const unmatchableFence = Number.MAX_SAFE_INTEGER;

export class Capture {
  readonly counts = {
    resyncs: 0, refused: 0, timeouts: 0, rewinds: 0, generations: 0, filled: 0, purges: 0, misplaced: 0,
  }; // prettier-ignore
  readonly #source: PublisherSource;
  readonly #enabled: boolean;
  readonly #limits: EventLogLimits;
  readonly #effects: CaptureEffect[] = [];
  #mode: Mode = { kind: "off" };
  #epoch = 0;
  #identity: StreamIdentity | undefined;
  #term = 0;
  #generations = 0;
  #nextRequest = 1;
  #attempts = 0;
  #outstanding = 0;
  #progressAt = 0;
  #turnAt = 0;
  #acked = 0;
  #probe: { readonly request: number; readonly watermark: number } | undefined;
  #probeDueAt = 0;
  /** Set while the stream is another store's. */
  #claim: StreamClaim | undefined;
  #isUsersStream = false;

  constructor(options: {
    readonly source: PublisherSource;
    readonly enabled: boolean;
    readonly limits: EventLogLimits;
  }) {
    this.#source = options.source;
    this.#enabled = options.enabled;
    this.#limits = options.limits;
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** Live messages are captured now. */
  get capturing(): boolean {
    return this.#mode.kind === "capturing";
  }

  /** True when no response or timer is pending. */
  get isQuiet(): boolean {
    return this.#mode.kind === "off" || (this.capturing && this.#outstanding === 0);
  }

  get state(): Mode["kind"] {
    return this.#mode.kind;
  }

  get generation(): string {
    return this.#identity?.generation ?? "";
  }

  get base(): number | undefined {
    return this.#identity?.base;
  }

  /** As far as it is known, no stream of this store has a revision up to this one. */
  get streamStart(): number {
    return !this.#enabled || this.blockedBy !== undefined ? Infinity : (this.#identity?.base ?? 0);
  }

  /** Highest revision the stream acknowledged. */
  get acked(): number {
    return this.#acked;
  }

  /** Who holds the stream's name, so that this store cannot capture. */
  get blockedBy(): "user" | "store" | undefined {
    if (this.#isUsersStream) return "user";
    return this.#claim?.isContested === true ? "store" : undefined;
  }

  /** True while `heard` needs the beacons on the bus. */
  get wantsBeacons(): boolean {
    return this.#claim !== undefined;
  }

  /** Takes a beacon from the bus, this publisher's own included. */
  heard(beacon: Beacon, now: number): void {
    const isOwn = beacon.clusterId === this.#source.clusterId && beacon.lineage === this.#source.lineage?.().id;
    if (isOwn) this.#claim?.heardOwn(now);
    else this.#claim?.heardOther(beacon);
  }

  takeEffects(): readonly CaptureEffect[] {
    return this.#effects.splice(0);
  }

  /** The expected last sequence that stores a revision at its own sequence. */
  fenceOf(revision: number): number {
    const base = this.#identity?.base ?? Infinity;
    return revision <= base ? unmatchableFence : revision - base - 1;
  }

  /** Effects that were not taken yet are dropped, or a later term would replace or purge the stream unconfirmed. */
  stop(): void {
    this.#effects.length = 0;
    this.#epoch++;
    this.#outstanding = 0;
    this.#probe = undefined;
    this.#mode = { kind: "off" };
  }

  /** Starts over from the stream's actual state. */
  resync(now: number): void {
    this.stop();
    if (!this.#enabled) return;
    this.counts.resyncs++;
    const { streamRetryMinMs, streamRetryMaxMs } = this.#limits;
    const waitMs = this.#attempts === 0 ? 0 : backoffMs(this.#attempts, streamRetryMinMs, streamRetryMaxMs);
    this.#mode = { kind: "waiting", untilMs: now + waitMs };
    this.#attempts++;
  }

  tick(now: number, term: number): void {
    this.#term = term;
    // After a stall, acknowledgements may be waiting in the socket. Give them time before timing out.
    if (now - this.#turnAt > this.#limits.ownStallMs)
      this.#progressAt = Math.max(this.#progressAt, now - this.#limits.ackTimeoutMs + this.#limits.ownStallGraceMs);
    this.#turnAt = now;
    const mode = this.#mode;
    switch (mode.kind) {
      case "off":
        return;
      case "waiting":
        if (now >= mode.untilMs) this.#ask(now);
        return;
      case "asking":
      case "reading":
      case "confirming":
      case "replacing":
        if (now >= mode.deadline) this.resync(now);
        return;
      case "filling":
      case "capturing":
        if (this.#outstanding > 0 && now - this.#progressAt > this.#limits.ackTimeoutMs) {
          this.counts.timeouts++;
          this.resync(now);
        } else if (this.streamStart < this.#lastErasure()) this.resync(now);
        else if (mode.kind === "capturing" && now >= this.#probeDueAt) this.#sendProbe(now);
    }
  }

  /**
   * The revisions to backfill in this turn, at most `max`. When few are left it returns all of them and switches
   * to capturing: the caller sends them and then the next live message in the same turn, on the same connection.
   */
  takeFills(max: number, liveNext: number, now: number): readonly RevisionRecord[] {
    const mode = this.#mode;
    if (mode.kind !== "filling" || this.#outstanding > 0) return [];
    const left = Math.max(0, liveNext - mode.next);
    const rest = left < this.#limits.backfillWindow;
    if (rest && left > max) return [];
    const count = rest ? left : Math.min(max, this.#limits.backfillWindow);
    const records: RevisionRecord[] = [];
    for (let i = 0; i < count; i++) {
      const record = this.#source.readRevision(mode.next + i);
      if (record === undefined) {
        this.resync(now);
        return [];
      }
      records.push(record);
    }
    mode.next += count;
    this.counts.filled += count;
    if (rest) {
      this.#mode = { kind: "capturing" };
      this.#probeDueAt = now + this.#limits.rewindProbeMs;
    }
    return records;
  }

  /** A message with a fence and a reply subject was handed to the connection. */
  sent(now: number): void {
    if (this.#outstanding === 0) this.#progressAt = now;
    this.#outstanding++;
    if (this.#outstanding > this.#limits.captureWindow) this.resync(now);
  }

  answered(epoch: number, revision: number, { ack, now }: { readonly ack: PublishAck; readonly now: number }): void {
    if (epoch !== this.#epoch || this.#identity === undefined) return;
    if (ack.kind === "refused") {
      this.counts.refused++;
      this.resync(now);
    } else if (ack.sequence !== revision - this.#identity.base) {
      this.counts.misplaced++;
      this.resync(now);
    } else {
      this.#acked = Math.max(this.#acked, revision);
      this.#outstanding--;
      this.#progressAt = now;
      if (this.capturing) this.#attempts = 0;
    }
  }

  streamAnswered(request: number, answer: StreamState | "missing" | "failed", now: number): void {
    if (this.#probe?.request === request) {
      this.#checkProbe(this.#probe.watermark, answer, now);
      return;
    }
    if (this.#mode.kind !== "asking" || this.#mode.request !== request) return;
    if (answer === "failed") this.resync(now);
    else if (answer === "missing") this.#confirm({ kind: "missing" }, now);
    else this.#checkStream(answer, now);
  }

  /** Answer to `read-message`. */
  lastMessage(request: number, payload: Uint8Array | "missing" | "failed", now: number): void {
    const mode = this.#mode;
    if (mode.kind !== "reading" || mode.request !== request) return;
    if (payload === "failed") {
      this.resync(now);
      return;
    }
    const { identity, last } = mode;
    const envelope = payload === "missing" ? undefined : decodeEnvelope(payload);
    const isInPlace =
      envelope?.clusterId === identity.clusterId &&
      envelope.generation === identity.generation &&
      envelope.record.revision === last;
    if (this.#ownerOf(identity) === "us") {
      if (isInPlace || payload === "missing") this.#adopt(identity, last);
      else this.#confirm({ kind: "content" }, now);
    } else if (isInPlace && this.#isOwnRevision(envelope)) this.#adopt(identity, last);
    else this.#awaitSilence(identity, now);
  }

  confirmed(request: number, leader: boolean, now: number): void {
    const mode = this.#mode;
    if (mode.kind !== "confirming" || mode.request !== request) return;
    const caughtUp = mode.problem.kind === "ahead" && mode.problem.last <= this.#source.appliedRevision();
    if (!leader || caughtUp) {
      this.resync(now);
      return;
    }
    this.#generations++;
    this.counts.generations++;
    const lineage = this.#source.lineage?.().id;
    const description = describeStream({
      clusterId: this.#source.clusterId,
      generation: `${this.#term}.${this.#generations}${lineage === undefined ? "" : `@${lineage}`}`,
      base: Math.max(this.#firstReadable() - 1, this.#lastErasure()),
    });
    const replacing = this.#begin({ kind: "replacing" }, now + 2 * this.#limits.streamCreateMs);
    this.#effects.push({ kind: "replace", request: replacing, remove: mode.problem.kind !== "missing", description });
  }

  /** Handles the result of creating the stream. Its state is read again either way. */
  replaced(request: number, ok: boolean, now: number): void {
    if (this.#mode.kind !== "replacing" || this.#mode.request !== request) return;
    if (ok) this.#ask(now);
    else this.resync(now);
  }

  /** Returns the number of the request whose answer the step waits for. */
  #begin(step: ResyncStep, deadline: number): number {
    const request = this.#nextRequest++;
    this.#mode = { ...step, request, deadline };
    return request;
  }

  #ask(now: number): void {
    const request = this.#begin({ kind: "asking" }, now + this.#limits.streamTimeoutMs);
    this.#effects.push({ kind: "ask-stream", request });
  }

  #checkStream(state: StreamState, now: number): void {
    const identity = parseStreamDescription(state.description);
    this.#isUsersStream = identity === undefined;
    if (identity === undefined) {
      this.#claim = undefined;
      this.#standBy(now);
      return;
    }
    const owner = this.#ownerOf(identity);
    const last = identity.base + state.lastSequence;
    const isAhead = last > this.#source.appliedRevision();
    const isBehind = last + 1 < this.#firstReadable();
    const isEmpty = state.lastSequence === 0 || state.firstSequence > state.lastSequence;
    const isErased = identity.base < this.#lastErasure();
    const isUnproven = owner === "unknown" && (isAhead || isBehind || isEmpty || isErased);
    if (owner === "other" || isUnproven) this.#awaitSilence(identity, now);
    else if (isErased) this.#confirm({ kind: "erased" }, now);
    else if (isAhead) this.#confirm({ kind: "ahead", last }, now);
    else if (isBehind) this.#confirm({ kind: "behind" }, now);
    else if (isEmpty) this.#adopt(identity, last);
    else {
      const request = this.#begin({ kind: "reading", identity, last }, now + this.#limits.streamTimeoutMs);
      this.#effects.push({ kind: "read-message", request, sequence: state.lastSequence });
    }
  }

  /** If a stream names no lineage, only its last message can show that it is ours. */
  #ownerOf(stream: StreamIdentity): "us" | "other" | "unknown" {
    if (stream.clusterId !== this.#source.clusterId) return "other";
    if (creatorOf(stream) === this.#source.lineage?.().id) return "us";
    return creatorOf(stream) === undefined ? "unknown" : "other";
  }

  #isOwnRevision(envelope: Envelope): boolean {
    if (envelope.lineage !== undefined) return envelope.lineage === this.#source.lineage?.().id;
    const record = this.#source.readRevision(envelope.record.revision);
    return record !== undefined && equalBytes(encodeEnvelope(envelope), encodeEnvelope({ ...envelope, record }));
  }

  /** A restore that raises the revision leaves a compacted revision that was never made. */
  #firstReadable(): number {
    const compacted = this.#source.compactRevision();
    if (compacted < 2) return 2;
    return this.#source.readRevision(compacted) === undefined ? compacted + 1 : compacted;
  }

  /** The revision of the last erasure; 0 if there was none. */
  #lastErasure(): number {
    return this.#source.heads().get(erasuresResource) ?? 0;
  }

  /** Replaces another store's stream if that store is gone. */
  #awaitSilence(stream: StreamIdentity, now: number): void {
    if (this.#claim === undefined || describeStream(this.#claim.stream) !== describeStream(stream)) {
      const { id, ancestors = [] } = this.#source.lineage?.() ?? {};
      const isRelated = [id, ...ancestors].includes(creatorOf(stream));
      const isInherited = isRelated || this.#ownerOf(stream) === "unknown";
      this.#claim = new StreamClaim(stream, { isInherited, limits: this.#limits });
    }
    if (this.#claim.isAbandoned) this.#confirm({ kind: "foreign" }, now);
    else this.#standBy(now);
  }

  /** Looks at the stream again later. Meanwhile beacons name no stream, so followers fill their gaps from the store. */
  #standBy(now: number): void {
    this.#identity = undefined;
    this.#acked = 0;
    this.#mode = { kind: "waiting", untilMs: now + this.#limits.streamRetryMaxMs };
  }

  #confirm(problem: StreamProblem, now: number): void {
    this.#claim = undefined;
    this.#isUsersStream = false;
    const request = this.#begin({ kind: "confirming", problem }, now + this.#limits.streamCreateMs);
    this.#effects.push({ kind: "confirm", request });
  }

  #adopt(identity: StreamIdentity, last: number): void {
    this.#claim = undefined;
    this.#identity = identity;
    this.#acked = last;
    this.#outstanding = 0;
    this.#mode = { kind: "filling", next: last + 1 };
  }

  /** The watermark is taken before the request, so that later acknowledgements do not look like a rewind. */
  #sendProbe(now: number): void {
    this.#probeDueAt = now + this.#limits.rewindProbeMs;
    const request = this.#nextRequest++;
    this.#probe = { request, watermark: this.#acked };
    this.#effects.push({ kind: "ask-stream", request });
  }

  #checkProbe(watermark: number, answer: StreamState | "missing" | "failed", now: number): void {
    this.#probe = undefined;
    const identity = this.#identity;
    if (answer === "failed" || identity === undefined || !this.capturing) return;
    const found = answer === "missing" ? undefined : parseStreamDescription(answer.description);
    const same = found !== undefined && describeStream(found) === describeStream(identity);
    if (answer === "missing" || !same || this.#ownerOf(identity) === "other") {
      this.resync(now);
      return;
    }
    const last = identity.base + answer.lastSequence;
    if (last < watermark || last > this.#source.appliedRevision()) {
      this.counts.rewinds++;
      this.resync(now);
      return;
    }
    this.#attempts = 0;
    const { streamRevisionsMax, streamRevisionsSlack } = this.#limits;
    const compacted = Math.min(this.#source.compactRevision() - identity.base, answer.lastSequence + 1);
    const excess = answer.lastSequence - answer.firstSequence + 1 - streamRevisionsMax;
    const trimmed = excess > streamRevisionsSlack ? answer.firstSequence + excess : 0;
    const keepFrom = Math.max(compacted, trimmed);
    if (answer.firstSequence < keepFrom && answer.firstSequence <= answer.lastSequence) {
      this.counts.purges++;
      this.#effects.push({ kind: "purge", sequence: keepFrom });
    }
  }
}
