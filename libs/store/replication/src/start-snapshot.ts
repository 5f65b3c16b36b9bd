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
  readonly members: () => readonly Member[];
  /** Schedules a turn of the member's loop. */
  readonly wake: () => void;
}

/** Sends a snapshot in the background. */
export function startSnapshot(to: MemberId, source: SnapshotSource): void {
  const { options, raft, wake } = source;
  const { transport, clock, scope, telemetry } = options;
  const { term } = raft.view();
  // In a later term the core may be waiting for another snapshot to the same peer.
  const isWanted = (): boolean => raft.view().role === "leader" && raft.view().term === term;
  const report = (isDelivered: boolean): void => {
    if (isWanted()) raft.snapshotSent(to, isDelivered);
    wake();
  };
  scope.run("raft-image", async () => {
    try {
      const request = await transport.prepareSnapshot?.(to);
      if (!isWanted() || scope.stopped) return;
      await takeAndSend(to, source, request);
      report(true);
    } catch (error) {
      telemetry.logger.log("warn", "failed to send a snapshot", { to: to.toString(16), error: String(error) });
      if (error instanceof AppError && error.code === "raft.state-mismatch") options.onFatal(error);
      else clock.after(snapshotRetryMs, () => report(false));
    }
  });
}

/** The snapshot may be newer than the one that the core asked for, which the core allows. */
async function takeAndSend(to: MemberId, source: SnapshotSource, request: Uint8Array | undefined): Promise<void> {
  const { stateMachine, transport } = source.options;
  const { conf, applied, term: leaderTerm } = source.raft.view();
  const { index, term, chunks } = stateMachine.readSnapshot(request);
  try {
    if (index !== applied) throw new AppError("raft.state-mismatch", "the snapshot is not at the applied index");
    const header: SnapshotHeader = { index, term, confState: conf, members: source.members(), leaderTerm };
    await transport.sendSnapshot(to, header, chunks);
  } finally {
    // A snapshot pins data until it is closed, even if the transport never began to read it.
    void chunks[Symbol.asyncIterator]().return?.();
  }
}
