// Tells a member's first start from a later one that finds its directory empty. Only the peers know.
import type { Clock, Telemetry } from "@keelson/ports";
import { hexId, type RaftGroup } from "@keelson/replication";
import type { StoreConfig } from "../config.ts";
import { firstIdentity } from "../member/store-identity.ts";
import type { DamageNote } from "./damage-note.ts";
import {
  attemptPauseMaxMs,
  attemptPauseMinMs,
  earlierRunCheckMs,
  firstStartListenMs,
  foundingCheckMs,
  foundingDoubtMs,
  waitingNextMs,
} from "./limits.ts";
import type { MembershipRecord } from "./membership-record.ts";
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
 * For a member whose flags name no peer, but whose record does. It founds nothing while one of those may have the store's data.
 * Undefined if there is none, or if the store no longer has this member.
 */
export async function findRecordedRun(
  { config, network, scope }: Pick<RepairParts, "config" | "network" | "scope">,
  record: MembershipRecord,
  { clock, telemetry }: { readonly clock: Clock; readonly telemetry: Telemetry },
): Promise<DamageNote | undefined> {
  let peers = await record.peersWithData();
  if (peers.length === 0) return undefined;
  network.recordedUrls = peers.flat();
  const survey = new PeerSurvey({ config, network, scope });
  // The peers may have changed while this member was down. Those that replaced them dial it.
  return network.listening([survey.registration], async () => {
    for (let logAtMs = clock.monoMs(); !scope.stopped; peers = await record.peersWithData()) {
      const answers = await survey.ask();
      const note = await earlierRunIn(answers, survey, config);
      const silent = peers.filter((urls) => !answers.some(({ url }) => urls.includes(url)));
      if (note !== undefined || silent.length === 0 || (await survey.fittingFlags(answers)).length > 0) return note;
      if (clock.monoMs() >= logAtMs) {
        logAtMs = clock.monoMs() + waitingNextMs;
        telemetry.logger.log("error", "this member's directory is empty, and its former peers do not answer", {
          peers: silent.flat(),
          do: `start them. To found a new, empty store instead, remove ${record.path}, or use another --initial-cluster-token`,
        });
      }
      await scope.sleep(attemptPauseMaxMs);
    }
    return undefined;
  });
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
