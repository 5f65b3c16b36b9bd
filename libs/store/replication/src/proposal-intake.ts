// Deduplicates forwarded proposals on the leader, so that one that is sent twice is appended once. It starts empty in
// every term, because proposals are addressed to a term and those for earlier terms are rejected.
import type { MemberId } from "./member.ts";

/** A process that forwards proposals. */
interface Origin {
  readonly member: MemberId;
  readonly bootId: bigint;
  /** Proposals below this sequence have an outcome at their origin. Late duplicates are ignored. */
  lowest: number;
  /** The sequences from `lowest` on that the leader has appended. */
  readonly appended: Set<number>;
}

export class ProposalIntake {
  #term = 0;
  /** The processes that have forwarded proposals in this term, the newest last. */
  #origins: Origin[] = [];

  /** The record of a message's sender, brought up to date with the lowest sequence that it has pending. */
  of(term: number, { member, bootId, lowest }: Omit<Origin, "appended">): Origin {
    if (term !== this.#term) this.#origins = [];
    this.#term = term;
    let origin = this.#origins.findLast((one) => one.member === member && one.bootId === bootId);
    if (origin === undefined) {
      origin = { member, bootId, lowest, appended: new Set() };
      this.#origins.push(origin);
    }
    if (lowest <= origin.lowest) return origin;
    origin.lowest = lowest;
    for (const sequence of origin.appended) if (sequence < lowest) origin.appended.delete(sequence);
    return origin;
  }
}

export function isDuplicate({ lowest, appended }: Origin, sequence: number): boolean {
  return sequence < lowest || appended.has(sequence);
}
