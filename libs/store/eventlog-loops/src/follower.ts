// A full follower: every revision of the store, in order and each once. API servers feed their watch cache with it.
import { assert, messageOf, nextBackoffMs } from "@keelson/base";
import { eventLogLimits } from "@keelson/eventlog";
import type { RevisionRecord } from "@keelson/wire";
import { everyResource, type Follower } from "./contract.ts";
import { FollowerLoop, type FollowerLoopOptions } from "./follower-loop.ts";

export interface FollowerOptions extends FollowerLoopOptions {
  /**
   * Reads the whole state at one revision into the consumer, replacing what was there, and returns that revision.
   * Retried until it succeeds. Not called again before it has ended.
   */
  readonly snapshot: (reason: string) => Promise<number>;
  /** Called once per revision, ascending, only between snapshots. Synchronous and quick: it must only enqueue or apply. */
  readonly deliver: (record: RevisionRecord) => void;
}

export function createFollower(options: FollowerOptions): Follower {
  const { scope, telemetry } = options;
  const { repairBackoffMinMs, repairBackoffMaxMs } = eventLogLimits;
  let last = 0;
  let snapshotting: Promise<void> | undefined;
  /** Why a snapshot has to be taken. */
  let wanted: string | undefined;

  const startAfter = (revision: number): void => {
    last = revision;
    loop.start(everyResource, revision);
  };
  const takeSnapshots = async (): Promise<void> => {
    let waitMs: number = repairBackoffMinMs;
    while (wanted !== undefined && !scope.stopped) {
      const reason = wanted;
      wanted = undefined;
      try {
        const revision = await options.snapshot(reason);
        if (wanted !== undefined || scope.stopped) continue; // invalidated while it was taken
        waitMs = repairBackoffMinMs;
        startAfter(revision);
      } catch (error) {
        wanted ??= reason;
        telemetry.logger.log("warn", "event log: snapshot failed", { reason, error: messageOf(error) });
        await scope.sleep(waitMs);
        waitMs = nextBackoffMs(waitMs, repairBackoffMinMs, repairBackoffMaxMs);
      }
    }
    snapshotting = undefined;
  };
  /** Takes one snapshot at a time. A request during a snapshot makes it start again. */
  const requestSnapshot = (reason: string): Promise<void> => {
    wanted = reason;
    return (snapshotting ??= takeSnapshots());
  };
  const loop = new FollowerLoop(options, {
    resources: undefined,
    deliver: ({ record }) => {
      assert(record.revision === last + 1, "revisions are delivered without a gap", {
        last,
        revision: record.revision,
      });
      last = record.revision;
      options.deliver(record);
    },
    snapshot: (_resource, reason) => scope.run("eventlog.snapshot", () => requestSnapshot(reason)),
    revision: () => last,
  });
  return {
    start: () => requestSnapshot("start"),
    startAfter,
    revision: () => last,
    status: () => loop.status(),
    stop: () => loop.stop(),
  };
}
