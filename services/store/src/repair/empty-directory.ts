// Tells a member's first start from a later one that finds its directory empty. Only the peers know.
import { hexId } from "@keelson/replication";
import { firstIdentity } from "../member/store-identity.ts";
import type { DamageNote } from "./damage-note.ts";
import { attemptPauseMinMs, firstStartListenMs } from "./limits.ts";
import { PeerSurvey } from "./peer-survey.ts";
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
  const answers = await survey.ask();
  const [newest] = answers;
  const self = newest && survey.selfAmong(newest.mark.members);
  if (newest === undefined || self === undefined) return undefined;
  const hasRun = self.name !== "" || answers.some(({ met }) => met.some(({ id }) => id === self.id));
  // The flags of a new cluster cannot start a member that was added later, as a repair's is that was interrupted.
  const isAdded = config.initialClusterState === "new" && self.id !== firstIdentity(config).memberId;
  if (!hasRun && !(isAdded && isFlagsCluster(config, newest.clusterId))) return undefined;
  const cause = `${config.dataDir} is empty, but the cluster knows this member as ${hexId(self.id)}`;
  return { kind: "member", code: "raft.data-lost", cause, isLasting: false };
}
