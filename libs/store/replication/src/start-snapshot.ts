// Executes the core's effect `send-snapshot`: hands the state to the transport, and reports the outcome to the core.
import { AppError } from "@keelson/base";
import type { Raft } from "@keelson/raft";
import type { RaftGroupOptions } from "./contract.ts";
import { snapshotRetryMs } from "./limits.ts";
import type { Member, MemberId } from "./member.ts";
import type { SnapshotHeader } from "./snapshot-header.ts";

export interface SnapshotSource {
  readonly options: RaftGroupOptions;
  readonly raft: Raft;
  /** The members as of the applied index. */
  readonly members: readonly Member[];
  /** Schedules a turn of the member's loop. */
  readonly wake: () => void;
}

/** Takes the snapshot at once, and sends it in the background. */
export function startSnapshot(to: MemberId, { options, raft, members, wake }: SnapshotSource): void {
  const { stateMachine, transport, clock, scope, telemetry } = options;
  const view = raft.view();
  const { index, term, chunks } = stateMachine.readSnapshot();
  const header: SnapshotHeader = { index, term, confState: view.conf, members, leaderTerm: view.term };
  if (header.index !== view.applied)
    throw new AppError("raft.state-mismatch", "the snapshot is not at the applied index");
  scope.run("raft-image", async () => {
    try {
      await transport.sendSnapshot(to, header, chunks);
      raft.snapshotSent(to, true);
    } catch (error) {
      // A snapshot holds back the sweep until it is closed, even if the transport never began to read it.
      void chunks[Symbol.asyncIterator]().return?.();
      telemetry.logger.log("warn", "failed to send a snapshot", { to: to.toString(16), error: String(error) });
      clock.after(snapshotRetryMs, () => {
        raft.snapshotSent(to, false);
        wake();
      });
    }
    wake();
  });
}
