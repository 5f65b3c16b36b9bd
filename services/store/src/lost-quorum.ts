// Logs why writes fail when there is no leader for a long time: which members are unreachable, and what to do. Clients
// get only etcd's short error. The slow request log shows how long each of them waited.
import type { Clock, Logger, Scope, Timer } from "@keelson/ports";
import { isReplica, type Member, type RaftGroup } from "@keelson/replication";
import { leaderlessFirstMs, leaderlessNextMs } from "./limits.ts";

export type LostQuorumOptions = {
  readonly group: Pick<RaftGroup, "status" | "onStatus">;
  /** Whether a connection to the member is established. */
  readonly reaches: (id: Member["id"]) => boolean;
  readonly clock: Clock;
  readonly scope: Scope;
  readonly logger: Logger;
};

const startOthers =
  "start the unreachable members; if quorum is permanently lost, restart one remaining member with --force-new-cluster";
const takeOver = "check the link to the voters; if they are permanently lost, restart this replica with --take-over";
const checkNetwork = "a quorum of members is connected: check for one-way packet loss between them";

/** Watches until the scope stops. */
export function logLostQuorum({ group, reaches, clock, scope, logger }: LostQuorumOptions): void {
  let sinceMs = 0;
  let timer: Timer | undefined;
  let isLogged = false;
  const forMs = (): number => Math.round(clock.monoMs() - sinceMs);
  const warn = (): void => {
    isLogged = true;
    const { members, memberId } = group.status();
    const voters = members.filter(({ isLearner }) => !isLearner);
    const away = voters.filter(({ id }) => id !== memberId && !reaches(id));
    const hasQuorum = 2 * (voters.length - away.length) > voters.length;
    const withoutQuorum = members.some((member) => member.id === memberId && isReplica(member))
      ? takeOver
      : startOthers;
    logger.log("warn", "no leader: writes and linearizable reads are refused, serializable reads are served", {
      forMs: forMs(),
      members: voters.length,
      away: away.map(({ name, peerUrls }) => `${name} ${peerUrls.join(" ")}`.trim()),
      do: hasQuorum ? checkNetwork : withoutQuorum,
    });
    timer = clock.after(leaderlessNextMs, warn);
  };
  const check = (): void => {
    if (group.status().leader === undefined) {
      if (timer !== undefined) return;
      sinceMs = clock.monoMs();
      timer = clock.after(leaderlessFirstMs, warn);
      return;
    }
    timer?.cancel();
    timer = undefined;
    if (isLogged) logger.log("info", "there is a leader again", { forMs: forMs() });
    isLogged = false;
  };
  scope.onStop(group.onStatus(check));
  scope.onStop(() => timer?.cancel());
  check();
}
