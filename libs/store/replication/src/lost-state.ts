// A member whose state machine is lost while its WAL is sound (protocol-aware recovery: Alagappan et al., FAST 2018).
// It remembers every vote and acknowledgement, so it keeps its place in the quorum while it waits for a snapshot.
//
// It campaigns only when nobody else wins, which happens if it alone has the last entries. As leader it takes no
// proposals: it replicates its log and hands over. It never compacts, because another member may need those entries.
import { AppError, logIndex, term as toTerm } from "@keelson/base";
import type { RaftGroupConfig } from "./contract.ts";
import { logBytesHeldMax, lostStateLeadMs, lostStatePatience, lostStatePollMs, lostStatePollsMax } from "./limits.ts";
import type { MemberId } from "./member.ts";
import type { PeerMessage } from "./peer-transport.ts";
import type { RaftMember } from "./raft-member.ts";
import { type SnapshotHeader, withStallTimeout } from "./snapshot-header.ts";

/** Whether a member hands over leadership when it can. */
export function isReluctant({ avoidsLeadership, isStateLost }: RaftGroupConfig): boolean {
  return avoidsLeadership === true || isStateLost === true;
}

export class LostState {
  readonly #member: RaftMember;
  #leadsSinceMs: number | undefined;

  constructor(member: RaftMember) {
    this.#member = member;
  }

  /** The multiplier of the election timeout, given that of a sound member. */
  patience(usual: number): number {
    return this.#member.raft.view().role === "leader" ? usual : usual * lostStatePatience;
  }

  /** Steps down if no member took over. Those that avoid leadership have the log by now, and can win an election. */
  ticked(nowMs: number): void {
    const { raft } = this.#member;
    this.#leadsSinceMs = raft.view().role === "leader" ? (this.#leadsSinceMs ?? nowMs) : undefined;
    if (nowMs - (this.#leadsSinceMs ?? nowMs) > lostStateLeadMs) raft.stepDown();
  }

  /** Drops appends once the log is as large as memory allows. The member then falls behind, like a slow one. */
  withinLogLimit(messages: readonly PeerMessage[]): readonly PeerMessage[] {
    if (this.#member.raft.view().logBytes <= logBytesHeldMax) return messages;
    return messages.filter((one) => one.kind !== "raft" || one.message.type !== "append");
  }

  /**
   * A snapshot within the log only replaces the state, so the member goes on acknowledging entries meanwhile. Any member
   * may send one. A snapshot beyond the log is installed as usual, and must come from the leader.
   */
  async installSnapshot(from: MemberId, header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { raft, parts } = this.#member;
    const { stateMachine, clock, scope } = parts.options;
    const { index, term } = header;
    const isInLog = (): boolean => raft.view().applied >= index && raft.termAt(index) === term;
    // The entries that the sender has just applied may still be on their way here.
    for (let poll = 0; poll < lostStatePollsMax && !isInLog(); poll++) await scope.sleep(lostStatePollMs);
    if (isInLog()) {
      const position = { index: logIndex(index), term: toTerm(term) };
      return stateMachine.installSnapshot(position, withStallTimeout(chunks, { clock, isSuperseded: () => false }));
    }
    if (raft.view().leader !== from)
      throw new AppError("raft.overloaded", "the log has not reached the snapshot", { retryable: true });
    return this.#member.installSnapshot(from, header, chunks);
  }
}
