// Asks the peer ports of the other members what is left of the store, before one member goes on alone. Silence cannot tell
// a lost site from one that is cut off. That decision is the operator's.
import { AppError } from "@keelson/base";
import { type RpcClient, RpcError, type TlsMaterial } from "@keelson/ports";
import { describeCluster, dialTargetOf, type Member } from "@keelson/replication";
import { storepb } from "@keelson/wire";
import { quorumProofMs, takeoverRounds } from "../limits.ts";
import type { StoreIdentity } from "../member/store-identity.ts";
import type { PeerAddresses } from "../peer-addresses.ts";

export type PeerAccess = {
  readonly client: RpcClient;
  readonly tls: Partial<TlsMaterial> | undefined;
  readonly addresses: Pick<PeerAddresses, "urlsOf">;
};

type Membership = { readonly members: readonly Member[]; readonly confIndex: number };

export type Survivors = {
  /** The peer URLs at which members of this cluster answer. */
  readonly urls: readonly string[];
  readonly hasQuorum: boolean;
  /**
   * A member's peer URL at which a recovered store runs. Its ancestors are not compared: either side may have been lost
   * before it learned the ID of their store.
   */
  readonly successorUrl: string | undefined;
};

/** The member that asks. */
type Asker = Pick<StoreIdentity, "clusterId" | "memberId"> & Membership;

export async function findSurvivors(access: PeerAccess, self: Asker): Promise<Survivors> {
  const answering = new Map<bigint, string>();
  let successorUrl: string | undefined;
  // A member that was cut off may have missed changes of the membership.
  let newest: Membership = self;
  const ask = async ({ id, name, peerUrls }: Member): Promise<void> => {
    for (const url of access.addresses.urlsOf({ name, urls: peerUrls })) {
      const description = await describeCluster({ ...access, url }).catch(unlessSilent);
      if (description === undefined) continue;
      if (description.clusterId !== self.clusterId) {
        const parentRevision = (await readLineage(access, url))?.lineage?.parentRevision ?? 0;
        if (parentRevision > 0) successorUrl = url;
        continue;
      }
      answering.set(id, url);
      if (description.mark.confIndex > newest.confIndex) newest = description.mark;
      return;
    }
  };
  for (let round = 0; round < takeoverRounds; round++)
    await Promise.all(newest.members.filter(({ id }) => id !== self.memberId && !answering.has(id)).map(ask));

  const urls = [...answering.values()].sort();
  const voters = newest.members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(({ id }) => id === self.memberId || answering.has(id));
  if (2 * running.length > voters.length) return { urls, hasQuorum: true, successorUrl };
  // A member may reach voters that this one cannot.
  const lineages = await Promise.all(urls.map((url) => readLineage(access, url)));
  return { urls, hasQuorum: lineages.some((answer) => answer !== undefined), successorUrl };
}

/** Whether a store with a quorum runs at `url`, and was recovered from the store with this lineage ID. */
export async function isSuccessor(access: PeerAccess, url: string, lineageId: string): Promise<boolean> {
  const answer = await readLineage(access, url);
  return answer?.lineage?.ancestors.includes(lineageId) === true;
}

/** A member answers this call only after a linearizable read, so an answer also proves a quorum. */
async function readLineage({ client, tls }: PeerAccess, url: string): Promise<storepb.ReadLogResponse | undefined> {
  const { address, secure } = dialTargetOf(url);
  const channel = client.connect(address, secure ? (tls ?? {}) : undefined);
  try {
    return await channel.unary(storepb.Backup.ReadLog, {}, { timeoutMs: quorumProofMs }).catch(unlessSilent);
  } finally {
    channel.close();
  }
}

/** `--force-new-cluster` is rejected while another member responds, because the store would then run twice. */
export function notAlone(url: string): AppError {
  const remedy =
    "start without the flag, or, if the rest are lost for good, stop all members and force the one with the highest Raft index in etcdctl endpoint status";
  return new AppError(
    "store.not-alone",
    `--force-new-cluster: another member of the cluster answers at ${url}: ${remedy}`,
  );
}

/** For `catch`: a member that cannot be asked gives no answer. */
export function unlessSilent(error: unknown): undefined {
  if (error instanceof AppError || error instanceof RpcError) return undefined;
  throw error;
}
