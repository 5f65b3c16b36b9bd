// Decides when a stream that another store has created may be replaced: once that store is silent. After a restore, or
// when a store is set up again, nobody else would ever remove it. Silence counts only while our own beacons come back,
// so a lost connection, a stall or a denied subscription never makes a running store look dead.
import type { Beacon } from "@keelson/wire";
import type { EventLogLimits } from "./limits.ts";
import { creatorOf, type StreamIdentity } from "./stream-identity.ts";

export class StreamClaim {
  readonly stream: StreamIdentity;
  readonly #limits: EventLogLimits;
  #isInherited: boolean;
  #silentMs = 0;
  #ownBeaconAt: number | undefined;

  /** `isInherited`: the stream is probably this store's own, from before a restore or an upgrade. */
  constructor(stream: StreamIdentity, options: { readonly isInherited: boolean; readonly limits: EventLogLimits }) {
    this.stream = stream;
    this.#isInherited = options.isInherited;
    this.#limits = options.limits;
  }

  /** False while the stream is about to be replaced as a matter of course. */
  get isContested(): boolean {
    return !this.#isInherited;
  }

  get isAbandoned(): boolean {
    return this.#silentMs >= (this.#isInherited ? this.#limits.inheritedStreamMs : this.#limits.abandonedStreamMs);
  }

  heardOwn(now: number): void {
    this.#silentMs += Math.min(now - (this.#ownBeaconAt ?? now), this.#limits.beaconStaleMs);
    this.#ownBeaconAt = now;
  }

  heardOther({ clusterId, lineage, generation }: Beacon): void {
    const isOwner = lineage === creatorOf(this.stream) || generation === this.stream.generation;
    if (clusterId !== this.stream.clusterId || !isOwner) return;
    this.#silentMs = 0;
    this.#isInherited = false;
  }
}
