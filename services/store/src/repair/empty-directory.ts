// Tells a member's first start from a later one that finds its directory empty. Only the peers know.
import { hexId, type RaftGroup } from "@keelson/replication";
import type { StoreConfig } from "../config.ts";
import { firstIdentity } from "../member/store-identity.ts";
import type { DamageNote } from "./damage-note.ts";
import {
  attemptPauseMinMs,
  earlierRunCheckMs,
  firstStartListenMs,
  foundingCheckMs,
  foundingDoubtMs,
} from "./limits.ts";
import { type PeerAnswer, PeerSurvey } from "./peer-survey.ts";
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
  const survey = new PeerSurvey({ config, network, scope });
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
  const survey = new PeerSurvey({ config, network, scope });
  const isNew = (): boolean => !scope.stopped && group.status().lastIndex === 0 && group.status().term === 0;
  for (await scope.sleep(earlierRunCheckMs); isNew(); await scope.sleep(earlierRunCheckMs)) {
    const others = (await survey.ask()).filter(({ clusterId }) => clusterId !== group.status().clusterId);
    const note = await earlierRunIn(others, survey, config);
    if (note !== undefined && isNew()) return note;
  }
  return undefined;
}

/** For a member that has just founded a store of one, in case that the peers of its former self were slow to dial it. */
export async function findEarlierRunOfFounder(
  { config, network, scope }: Pick<RepairParts, "config" | "network" | "scope">,
  group: Pick<RaftGroup, "status">,
): Promise<DamageNote | undefined> {
  const survey = new PeerSurvey({ config, network, scope });
  const doubt = scope.child("founding");
  doubt.run("limit", async () => {
    await doubt.sleep(foundingDoubtMs);
    void doubt.stop();
  });
  const isAlone = (): boolean => !doubt.stopped && group.status().members.length === 1;
  for (; isAlone(); await doubt.sleep(foundingCheckMs)) {
    const note = await earlierRunIn(await survey.ask(), survey, config);
    if (note !== undefined && isAlone()) return note;
  }
  return undefined;
}

async function earlierRunIn(
  all: readonly PeerAnswer[],
  survey: PeerSurvey,
  config: StoreConfig,
): Promise<DamageNote | undefined> {
  const answers = await survey.fittingFlags(all);
  const [newest] = answers;
  const self = newest && survey.selfAmong(newest.mark.members);
  if (newest === undefined || self === undefined) return undefined;
  const hasRun = self.name !== "" || answers.some(({ met }) => met.some(({ id }) => id === self.id));
  // The flags of a new cluster cannot start a member that was added later, as a repair's is that was interrupted.
  const isAdded = config.initialClusterState === "new" && self.id !== firstIdentity(config).memberId;
  if (!hasRun && !isAdded) return undefined;
  const cause = `${config.dataDir} is empty, but the cluster knows this member as ${hexId(self.id)}`;
  return { kind: "member", code: "raft.data-lost", cause, isLasting: false, wasEmpty: true };
}
