// Executes the core's effect `send-snapshot`: hands the state to the transport, and reports the outcome to the core.
// A transfer can outlast the core's record of it, which an election or the end of the peer's process resets. So this class
// knows which transfers are under way, and which entries their receivers will need.
import { AppError } from "@keelson/base";
import { snapshotCatchUpMs, snapshotRetryMs } from "./limits.ts";
import type { MemberId } from "./member.ts";
import type { RaftMember } from "./raft-member.ts";

export class SnapshotSends {
  readonly #member: RaftMember;
  /** The peers with an attempt whose outcome has not been reported. */
  readonly #pending = new Set<MemberId>();
  /** The snapshots that are being sent, or were delivered a moment ago. */
  readonly #recent = new Set<{ readonly to: MemberId; readonly index: number }>();

  constructor(member: RaftMember) {
    this.#member = member;
  }

  /** The index after which the chosen receivers need the log; infinity if there are none. */
  wantedAfter(isChosen: (id: MemberId) => boolean): number {
    return Math.min(...[...this.#recent].filter(({ to }) => isChosen(to)).map(({ index }) => index));
  }

  /** Sends a snapshot in the background. If one is under way, its outcome also answers this request. */
  start(to: MemberId, { isRequested = false }: { readonly isRequested?: boolean } = {}): void {
    if (this.#pending.has(to)) return;
    this.#pending.add(to);
    const { options, raft } = this.#member.parts;
    const { transport, clock, scope, telemetry } = options;
    const report = (isDelivered: boolean): void => {
      this.#pending.delete(to);
      if (raft.view().role === "leader") raft.snapshotSent(to, isDelivered);
      this.#member.wake();
    };
    scope.run("raft-image", async () => {
      try {
        // Before the receiver is told, which may set its own damaged state aside for this one.
        if (options.config.isStateLost === true) throw new AppError("raft.overloaded", "this member's state is lost");
        const request = await transport.prepareSnapshot?.(to);
        const isWanted = (isRequested || raft.view().role === "leader") && !scope.stopped;
        if (isWanted) await this.#takeAndSend(to, request);
        report(isWanted);
      } catch (error) {
        telemetry.logger.log("warn", "failed to send a snapshot", { to: to.toString(16), error: String(error) });
        if (error instanceof AppError && error.code === "raft.state-mismatch") options.onFatal(error);
        else clock.after(snapshotRetryMs, () => report(false));
      }
    });
  }

  /** The snapshot may be newer than the one that the core asked for, which the core allows. */
  async #takeAndSend(to: MemberId, request: Uint8Array | undefined): Promise<void> {
    const { options, raft } = this.#member.parts;
    const { conf, applied, term: leaderTerm } = raft.view();
    const { index, term, chunks } = options.stateMachine.readSnapshot(request);
    const sent = { to, index };
    this.#recent.add(sent);
    try {
      if (index !== applied) throw new AppError("raft.state-mismatch", "the snapshot is not at the applied index");
      const header = { index, term, confState: conf, members: this.#member.members, leaderTerm };
      await options.transport.sendSnapshot(to, header, chunks);
      options.clock.after(snapshotCatchUpMs, () => this.#recent.delete(sent));
    } catch (error) {
      this.#recent.delete(sent);
      throw error;
    } finally {
      // A snapshot pins data until it is closed, even if the transport never began to read it.
      void chunks[Symbol.asyncIterator]().return?.();
    }
  }
}
