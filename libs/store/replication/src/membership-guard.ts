// Checks that this member still belongs to the cluster: before it first participates, at every peer handshake, and
// after a long time without a leader. A member that lost its data could contradict its earlier votes and
// acknowledgements, and a removed member may never have been told. Either one stops.
import { AppError, must } from "@keelson/base";
import { hexId, type MemberId } from "./member.ts";
import { describeIntervalMs, leaderlessTimeoutsMax } from "./limits.ts";
import { type PeerAddress, peerAddress, type PeerDescription, type Rejection } from "./peer-transport.ts";
import type { RaftMember } from "./raft-member.ts";

export class MembershipGuard {
  readonly #member: RaftMember;
  #leaderSeenMs: number;
  #askAgainMs = 0;
  #asked = 0;

  constructor(member: RaftMember) {
    this.#member = member;
    this.#leaderSeenMs = member.parts.options.clock.monoMs();
  }

  /** Handles a peer's handshake. Returns false when the peer's data directory is not the one recorded for it. */
  async meet(peer: MemberId, incarnation: bigint, mountPoints: readonly string[] = []): Promise<boolean> {
    const { options, peerRecords } = this.#member.parts;
    try {
      const known = await peerRecords.meet(peer, incarnation);
      if (known) peerRecords.noteMountPoints(peer, mountPoints);
      const fields = { peer: peer.toString(16) };
      if (!known) options.telemetry.logger.log("warn", "rejected a member whose data directory was lost", fields);
      return known;
    } catch (error) {
      this.#member.fatal(error);
      throw error;
    }
  }

  /** Stops this member: its data directory is not what a peer has recorded. */
  rejectedBy(by: MemberId, why: Rejection = "other-directory"): void {
    const { options, isNew } = this.#member.parts;
    const { memberId } = options.config;
    options.telemetry.logger.log("error", "a peer rejected this member", { by: by.toString(16) });
    if (why === "older-copy") this.#member.fatal(dataLost(memberId, "has applied entries that its log no longer has"));
    else this.#member.fatal(isNew ? emptyLog(memberId) : otherDirectory(memberId));
  }

  /**
   * Asks the peers before a member with an empty log participates, and throws if it has lost its data. It does not wait
   * for unreachable peers, which may not have started yet in a new cluster. Any peer that knew this member still
   * rejects its handshake later.
   */
  async checkForDataLoss(peers: readonly PeerAddress[]): Promise<void> {
    const { transport, telemetry, config } = this.#member.parts.options;
    const known = peers.map(async (peer) => {
      try {
        return this.#showsDataLoss(await transport.describe(peer));
      } catch (error) {
        telemetry.logger.log("debug", "failed to query a peer", { cause: error });
        return false;
      }
    });
    if ((await Promise.all(known)).includes(true)) throw emptyLog(config.memberId);
  }

  #showsDataLoss({ mark, met }: PeerDescription): boolean {
    const { options, incarnation } = this.#member.parts;
    const { memberId } = options.config;
    const self = met.find(({ id }) => id === memberId);
    if (self !== undefined) return self.incarnation !== incarnation;
    // A member publishes its name only after it has applied an entry, so it had data.
    return (
      this.#member.raft.view().applied === 0 && mark.members.some(({ id, name }) => id === memberId && name !== "")
    );
  }

  /**
   * Peers do not contact a removed member, so after a long time without a leader this one asks them. Ids are never
   * reused, so a peer with a newer membership that lacks this member proves the removal. The answer may also reveal
   * lost data, if that peer was unreachable at startup and has a different id by now.
   */
  checkForRemoval(): void {
    const { options, electionMs } = this.#member.parts;
    const now = options.clock.monoMs();
    if (this.#member.raft.view().leader !== undefined) this.#leaderSeenMs = now;
    const { memberId } = options.config;
    const others = this.#member.members.filter((m) => m.id !== memberId);
    if (now - this.#leaderSeenMs < leaderlessTimeoutsMax * electionMs || now < this.#askAgainMs || others.length === 0)
      return;
    this.#askAgainMs = now + describeIntervalMs;
    const asked = must(others[this.#asked++ % others.length], "the index is in range");
    options.transport.describe(peerAddress(asked)).then(
      (description) => {
        if (this.#showsDataLoss(description)) return this.rejectedBy(asked.id);
        const { mark: theirs } = description;
        const newer = theirs.confIndex > this.#member.describe().confIndex;
        if (!newer || theirs.members.some((m) => m.id === memberId)) return;
        const { peerUrls } = options.config.self;
        const hasSuccessor = theirs.members.some((m) => m.peerUrls.some((url) => peerUrls.includes(url)));
        if (hasSuccessor) this.#member.fatal(dataLost(memberId, "has been replaced by another at its address"));
        else this.#member.removed();
      },
      (error: unknown) => options.telemetry.logger.log("debug", "failed to query a peer", { cause: error }),
    );
  }
}

function dataLost(id: MemberId, how: string): AppError {
  return new AppError("raft.data-lost", `data directory lost or out of date: member ${hexId(id)} ${how}`);
}

function emptyLog(id: MemberId): AppError {
  return dataLost(id, "has run before, but its log is empty");
}

/** The log is not empty, so it has a history of its own, which may be the one to keep. */
function otherDirectory(id: MemberId): AppError {
  const what = `the cluster has recorded a different data directory for member ${hexId(id)}`;
  const remedy = "mount the right one, or start this member with an empty directory";
  // Two restores of one snapshot with the same flags have the same IDs, so no member can tell which one is current.
  const afterRestore =
    "If you have restored a majority of the members, keep their data instead: stop each member that was not restored with them, and start this one again";
  return new AppError("raft.other-directory", `${what}; ${remedy}. ${afterRestore}`);
}
