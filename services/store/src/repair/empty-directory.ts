// Tells a member's first start from a later one that finds its directory empty. Only the peers know.
import { hexId, type RaftGroup } from "@keelson/replication";
import type { StoreConfig } from "../config.ts";
import { firstIdentity } from "../member/store-identity.ts";
import type { DamageNote } from "./damage-note.ts";
import { attemptPauseMinMs, earlierRunCheckMs, firstStartListenMs } from "./limits.ts";
import { type PeerAnswer, PeerSurvey } from "./peer-survey.ts";
import { isFlagsCluster } from "./rejoin.ts";
import type { RepairParts } from "./repair-parts.ts";

/**
 * Undefined for a first start. It does not wait for peers that are down, which may not have started yet in a new cluster.
 * Any of them that knew this member rejects its handshake later.
 */
export async function findEarlierRun({
  config,
  network,
  scope,
}: Pick<RepairParts, "config" | "network" | "scope">): Promise<DamageNote | undefined> {
  const survey = new PeerSurvey(config, network);
  // The first member of a store that has grown since would otherwise found a second, empty one.
  if (survey.urls.length === 0 && config.tellsPeerUrls && !config.skipsSyncs)
    await network.listening([survey.registration], async () => {
      for (let ms = 0; ms < firstStartListenMs && survey.urls.length === 0; ms += attemptPauseMinMs)
        await scope.sleep(attemptPauseMinMs);
    });
  return earlierRunIn(await survey.ask(), survey, config);
}

/**
 * For a member that found no peer at its first start. Resolves when it has an entry, or with a note if its peers turn out to
 * have another cluster ID than the flags give, as they have after a restore. Then no handshake ever tells it.
 */
export async function findEarlierRunLater(
  { config, network, scope }: Pick<RepairParts, "config" | "network" | "scope">,
  group: Pick<RaftGroup, "status">,
): Promise<DamageNote | undefined> {
  const survey = new PeerSurvey(config, network);
  const isNew = (): boolean => !scope.stopped && group.status().lastIndex === 0 && group.status().term === 0;
  for (await scope.sleep(earlierRunCheckMs); isNew(); await scope.sleep(earlierRunCheckMs)) {
    const others = (await survey.ask()).filter(({ clusterId }) => clusterId !== group.status().clusterId);
    const note = earlierRunIn(others, survey, config);
    if (note !== undefined && isNew()) return note;
  }
  return undefined;
}

function earlierRunIn(answers: readonly PeerAnswer[], survey: PeerSurvey, config: StoreConfig): DamageNote | undefined {
  const [newest] = answers;
  const self = newest && survey.selfAmong(newest.mark.members);
  if (newest === undefined || self === undefined) return undefined;
  const hasRun = self.name !== "" || answers.some(({ met }) => met.some(({ id }) => id === self.id));
  // The flags of a new cluster cannot start a member that was added later, as a repair's is that was interrupted.
  const isAdded = config.initialClusterState === "new" && self.id !== firstIdentity(config).memberId;
  if (!hasRun && !(isAdded && isFlagsCluster(config, newest.clusterId))) return undefined;
  const cause = `${config.dataDir} is empty, but the cluster knows this member as ${hexId(self.id)}`;
  return { kind: "member", code: "raft.data-lost", cause, isLasting: false, wasEmpty: true };
}
