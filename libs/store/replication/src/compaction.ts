// Raft log compaction, triggered by the number of applied entries or by the log's size in memory. Entries that an
// active follower still needs are kept, including those after a snapshot it is receiving. Otherwise that follower would
// need one snapshot after another for as long as writes continue.
import type { Timer } from "@keelson/ports";
import { isDiskFull } from "./disk-space.ts";
import {
  catchUpBytesMax,
  compactionRetryMs,
  logBytesHeldMax,
  logBytesSoftMax,
  logBytesStep,
  logBytesUrgent,
  purgePollMs,
  replicaLogBytesMax,
  replicaPatience,
} from "./limits.ts";
import type { MemberId } from "./member.ts";
import { encodeLogMark } from "./membership.ts";
import type { RaftMember } from "./raft-member.ts";
import { isReplica } from "./replica-id.ts";

export class Compaction {
  readonly #member: RaftMember;
  #compactedAt: number;
  /** The size that triggers the next compaction. Raised while entries are kept, so that not every batch retries. */
  #pressureBytes = logBytesSoftMax;
  /** Set while a compaction has left the log too large. No further entry may come to trigger the next one. */
  #retry: Timer | undefined;
  #running = false;
  /** True while it waits for the state machine's next periodic commit. */
  #awaitsCommit = false;
  #stopped = false;
  /** Ends the wait for the WAL, which has no end while the disk is full. */
  #abandon: (() => void) | undefined;

  constructor(member: RaftMember) {
    this.#member = member;
    this.#compactedAt = member.raft.view().applied;
  }

  /** Call after entries were applied. */
  whenDue(): void {
    const { options, raft } = this.#member.parts;
    if (options.config.isStateLost === true) return; // the log is all that this member has
    const { applied, logBytes } = raft.view();
    const isDue =
      logBytes > this.#pressureBytes || applied - this.#compactedAt >= (options.config.snapshotCount ?? 10_000);
    if (isDue && !this.#running && !this.#stopped) this.#start();
    if (logBytes > logBytesUrgent) this.#hurry();
  }

  /** See `RaftGroup.purgeLog`. It polls, so that a stop ends it whatever it waits for. */
  async purge(): Promise<boolean> {
    const { options, raft, wal } = this.#member.parts;
    const rotation: { segment?: number; lastIndex: number } = { lastIndex: 0 };
    if (this.#stopped) return false;
    wal.rotate(() => Object.assign(rotation, { segment: wal.segment, lastIndex: raft.view().lastIndex }));
    for (; !this.#stopped && !options.scope.stopped; await options.scope.sleep(purgePollMs)) {
      if (rotation.segment === undefined || this.#running) continue;
      // A new leader may have replaced the uncommitted end of the log with fewer entries.
      const through = Math.min(rotation.lastIndex, raft.view().lastIndex);
      if (wal.startIndex >= through) return await this.#removeBefore(rotation.segment);
      this.#start(through);
    }
    return false;
  }

  /** No compaction runs meanwhile, because segments must go in order. */
  async #removeBefore(segment: number): Promise<boolean> {
    this.#running = true;
    try {
      await this.#member.parts.wal.removeBefore(segment);
      return true;
    } catch (error) {
      this.#failed(error);
      return false;
    } finally {
      this.#running = false;
    }
  }

  /** The entries up to `purged` are kept only for followers that are connected. */
  #start(purged = 0): void {
    const { options } = this.#member.parts;
    this.#running = true;
    this.#retry?.cancel();
    options.scope.run("raft-compaction", async () => {
      try {
        await this.#compact(purged);
      } catch (error) {
        this.#failed(error);
      } finally {
        this.#running = false;
        this.#planNext();
      }
    });
  }

  /** The log may have grown during the compaction, or a follower may still need its entries. */
  #planNext(): void {
    const { options, raft } = this.#member.parts;
    const { logBytes } = raft.view();
    this.#pressureBytes = Math.max(logBytesSoftMax, logBytes + logBytesStep);
    if (logBytes <= logBytesSoftMax || this.#stopped) return;
    this.#retry = options.clock.after(compactionRetryMs, () => {
      this.#pressureBytes = logBytesSoftMax;
      this.whenDue();
    });
  }

  /** Starts no further compaction. One in progress stops before it changes the log. */
  stop(): void {
    this.#stopped = true;
    this.#retry?.cancel();
    this.#abandon?.();
    this.#hurry();
  }

  #hurry(): void {
    if (!this.#awaitsCommit) return;
    this.#awaitsCommit = false;
    this.#member.parts.options.stateMachine.flush().catch((error: unknown) => this.#failed(error));
  }

  /** While the disk is full the state cannot be made durable, so the log stays whole until a later compaction. */
  #failed(error: unknown): void {
    if (!isDiskFull(error)) this.#member.fatal(error);
  }

  /** For how many election timeouts of silence a follower's entries are kept. With 0 they are not kept at all. */
  #patienceWith(id: MemberId, logBytes: number): number {
    const isForReplica = this.#member.members.some((member) => member.id === id && isReplica(member));
    if (isForReplica) return logBytes > replicaLogBytesMax ? 0 : replicaPatience;
    return logBytes > logBytesHeldMax ? 0 : 1;
  }

  /** Makes the state durable, records the log's new start in the WAL, and only then deletes entries and segments. */
  async #compact(purged: number): Promise<void> {
    const { options, raft, wal, incarnation } = this.#member.parts;
    const { applied, firstIndex, logBytes } = raft.view();
    const wanted = Math.min(
      raft.wantedAfter((id) => this.#patienceWith(id, logBytes)),
      this.#member.snapshots.wantedAfter((id) => this.#patienceWith(id, logBytes) > 0),
    );
    const kept = options.config.snapshotCatchupEntries ?? 5_000;
    const index = Math.min(Math.max(applied - kept, raft.appliedWithin(catchUpBytesMax), purged), wanted, applied);
    this.#compactedAt = applied;
    if (index < firstIndex) return;
    const data = encodeLogMark(this.#member.describe(), incarnation);
    this.#awaitsCommit = true;
    try {
      await options.stateMachine.flush("soon");
    } finally {
      this.#awaitsCommit = false;
    }
    if (this.#stopped) return;
    const term = raft.termAt(index);
    if (term === undefined) return;
    await new Promise<void>((resolve) => {
      this.#abandon = resolve;
      wal.append([{ kind: "compacted", index, term, data }], resolve);
    });
    if (this.#stopped) return;
    if (raft.view().firstIndex > index) return; // a snapshot was installed meanwhile
    raft.compactTo(index);
    await wal.removeUpTo(index);
  }
}
