// One chain of a follower and its current source. A follower has one per resource, or one for the whole log, and
// decides when to switch the source.
import type { RevisionRecord } from "@keelson/wire";
import { Chain } from "./chain.ts";

/** Where a chain's changes come from. */
export type Source =
  /** Waiting for a snapshot. */
  | { readonly kind: "none" }
  | { readonly kind: "live" }
  /** A second source alongside live messages, until the two overlap. `id` identifies it. */
  | { readonly kind: "watch" | "js"; readonly id: number; progressAt: number; consumerSequence: number }
  /** Between two attempts of a repair. */
  | { readonly kind: "pause"; readonly untilMs: number };

export class Reader {
  readonly resource: string;
  readonly chain = new Chain<RevisionRecord>();
  source: Source = { kind: "none" };
  /** A snapshot was taken at least once. */
  everStarted = false;
  /** Since when the head has been ahead of what was applied; undefined while it is not. */
  behindSince: number | undefined;
  /** When the jittered catch-up of a gap begins. */
  catchUpAt: number | undefined;
  /** A revision known to exist whose content has to come from a repair source. */
  wanted = 0;
  /** The latest revision that came as a reference, without its values. */
  reference: RevisionRecord | undefined;
  /** Failed attempts since the last progress, for the back-off. */
  failures = 0;
  /** A replay failed, so this catch-up uses the store. */
  avoidReplay = false;

  constructor(resource: string) {
    this.resource = resource;
  }

  /** True when only a message or a bus timeout can change the state. `target` is the highest known revision. */
  isQuiet(target: number): boolean {
    const { kind } = this.source;
    if (kind === "none") return true;
    if (kind === "js" || kind === "pause" || this.catchUpAt !== undefined || this.behindSince !== undefined)
      return false;
    return this.chain.heldCount === 0 && target <= this.chain.last;
  }

  /** True when a catch-up must begin. The chain may lag behind `target` for `lagMs`, while messages are on their way. */
  isGapDue(target: number, now: number, lagMs: number): boolean {
    if (this.wanted > this.chain.last) return true;
    if (this.catchUpAt !== undefined && now >= this.catchUpAt) return true;
    if (target <= this.chain.last) {
      this.behindSince = undefined;
      return false;
    }
    this.behindSince ??= now;
    return now - this.behindSince > lagMs;
  }

  /** A watch does not carry causes. Taking the one of the reference keeps the write's trace whole. */
  withCause(record: RevisionRecord): RevisionRecord {
    return this.reference?.revision === record.revision ? { ...record, cause: this.reference.cause } : record;
  }

  /** Ends a catch-up. */
  goLive(): void {
    this.source = { kind: "live" };
    this.failures = 0;
    this.avoidReplay = false;
    this.catchUpAt = undefined;
    this.behindSince = undefined;
  }

  /** Forgets everything but the name. */
  reset(): void {
    this.goLive();
    this.source = { kind: "none" };
    this.chain.reset();
    this.wanted = 0;
    this.reference = undefined;
  }
}
