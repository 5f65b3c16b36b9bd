// Keeps a repeated transaction out of the log. It runs on the leader, just before an append.
//
// The Raft thesis filters duplicates when they are applied. A member of a release without sessions would then apply
// them and diverge, so a rollback would need preparation. Here a member proposes a transaction wrapped in a
// `SessionOffer`, which no release applies. The leader unwraps the first attempt into an ordinary transaction, and
// replaces any other with an entry that says why it was withheld. A leader without sessions appends the offer as it is.
// So members of all releases apply every entry alike.
//
// An earlier attempt is in one of three places:
//   1. It was applied, and the session table has its outcome.
//   2. This leader appended it, and remembers it until it is applied.
//   3. An earlier leader appended it. Nothing is unwrapped before all entries of earlier terms are applied.
import { assert, InFlightMap } from "@keelson/base";
import { storepb } from "@keelson/wire";
import type { StoreState } from "../contract.ts";
import { decodeProposal, encodeProposal } from "../proposal.ts";

type FilteredState = Pick<StoreState, "appliedIndex" | "appliedTerm" | "sessions">;

const { DUPLICATE, FORGOTTEN, LEADER_BEHIND } = storepb.WithheldReason;
/** An offer is the only field of its proposal, so other proposals need not be decoded. */
const offerTag = encodeProposal({ offer: {} })[0];

export class DuplicateFilter {
  readonly #state: FilteredState;
  /** The log index of each transaction that was unwrapped in `#term` and may not be applied yet, lowest first. */
  readonly #appended = new InFlightMap<string, number>();
  #term = 0;
  #appliedIndex = 0;

  constructor(state: FilteredState) {
    this.#state = state;
  }

  /** The payload that the leader of `term` appends at `index` in place of the proposed one. */
  filter(payload: Uint8Array, term: number, index: number): Uint8Array {
    const offer = payload[0] === offerTag ? decodeProposal(payload)?.offer : undefined;
    if (offer?.write === undefined) return payload;
    if (this.#state.appliedTerm < term) return encodeProposal({ withheld: LEADER_BEHIND });
    const outcome = this.#state.sessions.outcomeOf(offer.write);
    if (outcome === "forgotten") return encodeProposal({ withheld: FORGOTTEN });
    this.#forgetApplied(term);
    const name = `${offer.write.session}/${offer.write.sequence}`;
    if (outcome !== "not-applied" || this.#appended.has(name)) return encodeProposal({ withheld: DUPLICATE });
    assert(index > this.#appliedIndex, "an entry is appended after those that are applied", { index });
    this.#appended.set(name, index);
    return offer.proposal;
  }

  #forgetApplied(term: number): void {
    if (term !== this.#term) this.#appended.clear();
    this.#term = term;
    const { appliedIndex } = this.#state;
    if (appliedIndex === this.#appliedIndex) return;
    this.#appliedIndex = appliedIndex;
    for (const [name, index] of this.#appended) {
      if (index > appliedIndex) return;
      this.#appended.delete(name);
    }
  }
}
