// Members tell each other how far they have applied the durable part of their log. A member whose log ends
// before that has been put back to an older copy, and has forgotten what it acknowledged since. Its handshake is rejected.
import { appliedReportMs, appliedSaveMs } from "./limits.ts";
import type { PeerHandler } from "./peer-transport.ts";
import type { RaftMember } from "./raft-member.ts";

export class AppliedReports {
  readonly #member: RaftMember;
  #sentMs = 0;
  #savedMs = 0;

  constructor(member: RaftMember) {
    this.#member = member;
  }

  get handler(): Pick<PeerHandler, "lastIndex" | "isOlderCopy" | "onApplied"> {
    const { raft, peerRecords } = this.#member.parts;
    return {
      lastIndex: () => raft.view().lastIndex,
      isOlderCopy: (peer, lastIndex) => lastIndex < peerRecords.appliedBy(peer),
      onApplied: (peer, index) => peerRecords.noteApplied(peer, index),
    };
  }

  ticked(nowMs: number): void {
    if (nowMs - this.#sentMs < appliedReportMs) return;
    this.#sentMs = nowMs;
    this.send();
    if (nowMs - this.#savedMs >= appliedSaveMs) void this.save();
  }

  send(): void {
    const { options, raft } = this.#member.parts;
    options.transport.reportApplied?.(Math.min(raft.view().applied, raft.stable));
  }

  /** Saves the peers' reports. Never rejects. */
  save(): Promise<void> {
    const { options, peerRecords } = this.#member.parts;
    this.#savedMs = options.clock.monoMs();
    return peerRecords.saveReports().catch((error: unknown) => this.#member.fatal(error));
  }
}
