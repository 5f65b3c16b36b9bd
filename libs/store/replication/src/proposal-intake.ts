// Deduplicates forwarded proposals on the leader, so that one that is sent twice is appended once. It starts empty in
// every term, because proposals are addressed to a term and those for earlier terms are rejected.
import type { MemberId } from "./member.ts";

interface Taken {
  readonly member: MemberId;
  readonly bootId: bigint;
  /** Proposals below this sequence have an outcome at their origin. Late duplicates are ignored. */
  lowest: number;
  readonly sequences: Set<number>;
}

export class ProposalIntake {
  #term = 0;
  /** One for each process that has forwarded proposals in this term, the newest last. */
  #taken: Taken[] = [];

  /** Sets the term and the origin's lowest pending sequence. Call it before `isDuplicate`. */
  begin(term: number, origin: { readonly member: MemberId; readonly bootId: bigint; readonly lowest: number }): void {
    if (term !== this.#term) {
      this.#term = term;
      this.#taken = [];
    }
    const taken = this.#of(origin.member, origin.bootId);
    if (origin.lowest <= taken.lowest) return;
    taken.lowest = origin.lowest;
    for (const sequence of taken.sequences) if (sequence < origin.lowest) taken.sequences.delete(sequence);
  }

  isDuplicate(member: MemberId, bootId: bigint, sequence: number): boolean {
    const taken = this.#of(member, bootId);
    return sequence < taken.lowest || taken.sequences.has(sequence);
  }

  took(member: MemberId, bootId: bigint, sequence: number): void {
    this.#of(member, bootId).sequences.add(sequence);
  }

  #of(member: MemberId, bootId: bigint): Taken {
    let taken = this.#taken.findLast((one) => one.member === member && one.bootId === bootId);
    if (taken === undefined) {
      taken = { member, bootId, lowest: 0, sequences: new Set() };
      this.#taken.push(taken);
    }
    return taken;
  }
}
