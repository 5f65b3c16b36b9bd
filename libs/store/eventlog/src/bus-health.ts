// A follower's view of the bus: the head revision, the capture stream, and whether beacons are fresh. Beacons of an
// older term are ignored. A store that is ahead of the beacons means that they come from a deposed leader.
import type { Beacon, Envelope } from "@keelson/wire";
import type { EventLogLimits } from "./limits.ts";

export class BusHealth {
  /** The compacted revision, according to the last beacon. */
  compacted = 0;
  /** The capture stream, if the publisher knows it. */
  stream: { readonly base: number; readonly generation: string } | undefined;
  /** Resource → last revision that touched it, as of some head; undefined before the first. */
  heads: ReadonlyMap<string, number> | undefined;
  readonly #limits: EventLogLimits;
  readonly #present: boolean;
  /** The time from which a beacon could have been received. */
  #since: number;
  #disconnected = false;
  #maxTerm = 0;
  #maxTermAt = 0;
  #beaconAt: number | undefined;
  #head = 0;
  #storeRevision = 0;
  #storeRevisionAt = 0;
  #headsAt = 0;
  #turnAt: number;
  #graceUntil = 0;

  constructor(options: { readonly present: boolean; readonly now: number; readonly limits: EventLogLimits }) {
    this.#present = options.present;
    this.#since = options.now;
    this.#turnAt = options.now;
    this.#limits = options.limits;
  }

  /** The highest revision known to exist, from any source. */
  get head(): number {
    return Math.max(this.#head, this.#storeRevision);
  }

  /** Whether the stream, as the publisher knows it, holds this message at `sequence`. */
  isAt({ generation, record }: Envelope, sequence: number): boolean {
    return generation === this.stream?.generation && record.revision === this.stream.base + sequence;
  }

  /** Records that a leader of this term exists or existed. */
  sawTerm(term: number, now: number): void {
    if (term < this.#maxTerm) return;
    this.#maxTerm = term;
    this.#maxTermAt = now;
  }

  /** False when the beacon is a deposed leader's. */
  accept(beacon: Beacon, now: number): boolean {
    if (beacon.term < this.#maxTerm && now - this.#maxTermAt < this.#limits.deposedMs) return false;
    this.#maxTerm = beacon.term;
    this.#maxTermAt = now;
    this.compacted = beacon.compact;
    this.#beaconAt = now;
    this.#head = Math.max(this.#head, beacon.head);
    this.stream = beacon.base === undefined ? undefined : { base: beacon.base, generation: beacon.generation };
    if (beacon.heads !== undefined) {
      this.heads = beacon.heads;
      this.#headsAt = beacon.head;
    }
    return true;
  }

  /** The resource heads as of exactly `head`; undefined when the known ones are for another revision. */
  headsOf(head: number): ReadonlyMap<string, number> | undefined {
    return this.#headsAt === head ? this.heads : undefined;
  }

  storeIsAt(revision: number, now: number): void {
    if (revision <= this.#storeRevision) return;
    this.#storeRevision = revision;
    this.#storeRevisionAt = now;
  }

  /**
   * Records a disconnect or reconnect. A disconnect makes the bus down at once. After a reconnect earlier beacons no
   * longer count as fresh, because messages may have been missed.
   */
  connection(open: boolean, now: number): void {
    this.#disconnected = !open;
    this.#beaconAt = undefined;
    this.#since = now;
  }

  /** Call it at every tick, so that a stall of this process is not mistaken for silence on the bus. */
  turn(now: number): void {
    if (now - this.#turnAt > this.#limits.ownStallMs) this.#graceUntil = now + this.#limits.ownStallGraceMs;
    this.#turnAt = now;
  }

  /** Announces a planned sleep, so that the next tick does not count as a stall. */
  rest(untilMs: number): void {
    this.#turnAt = untilMs;
  }

  /** How long `down` keeps the value that the last tick saw, if no message arrives. 0 if it has changed since. */
  quietMs(now: number): number {
    if (!this.#present || this.#disconnected) return Number.POSITIVE_INFINITY;
    if (this.#turnAt < this.#staleAt) return Math.max(0, this.#staleAt - now);
    return this.#turnAt < this.#graceUntil ? 0 : Number.POSITIVE_INFINITY;
  }

  /** Beacons are fresh and not contradicted. */
  up(now: number): boolean {
    if (!this.#present || this.#disconnected || this.#beaconAt === undefined) return false;
    return now - this.#beaconAt < this.#limits.beaconStaleMs && !this.#suspect(now);
  }

  /** Disconnected, without a beacon for too long, or contradicted by the store. Neither up nor down means unknown. */
  down(now: number): boolean {
    if (!this.#present || this.#disconnected || this.#suspect(now)) return true;
    if (now < this.#graceUntil) return false;
    return now >= this.#staleAt;
  }

  /** Resets all state, because the cluster id changed. */
  forget(): void {
    this.#maxTerm = 0;
    this.compacted = 0;
    this.#beaconAt = undefined;
    this.#head = 0;
    this.#storeRevision = 0;
    this.stream = undefined;
    this.heads = undefined;
    this.#headsAt = 0;
  }

  get #staleAt(): number {
    return (this.#beaconAt ?? this.#since) + this.#limits.beaconStaleMs;
  }

  #suspect(now: number): boolean {
    return this.#storeRevision > this.#head && now - this.#storeRevisionAt > this.#limits.beaconStaleMs;
  }
}
