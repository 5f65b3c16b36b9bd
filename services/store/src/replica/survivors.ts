// Before a takeover: asks the peer ports of the other members what is left of the store. Silence cannot tell a lost site
// from one that is cut off. That decision is the operator's.
import { AppError } from "@keelson/base";
import { type RpcClient, RpcError, type TlsMaterial } from "@keelson/ports";
import { describeCluster, type Member } from "@keelson/replication";
import { dialTargetOf } from "@keelson/replication/internal";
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
};

export async function findSurvivors(access: PeerAccess, self: StoreIdentity & Membership): Promise<Survivors> {
  const answering = new Map<bigint, string>();
  // A replica that was cut off may have missed changes of the membership.
  let newest: Membership = self;
  const ask = async ({ id, name, peerUrls }: Member): Promise<void> => {
    for (const url of access.addresses.urlsOf({ name, urls: peerUrls })) {
      const description = await describeCluster({ ...access, url }).catch(unlessSilent);
      if (description?.clusterId !== self.clusterId) continue;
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
  if (2 * running.length > voters.length) return { urls, hasQuorum: true };
  const proofs = await Promise.all(urls.map((url) => provesQuorum(access, url)));
  return { urls, hasQuorum: proofs.includes(true) };
}

/** A member may reach voters that this one cannot. It answers this call only after a linearizable read. */
async function provesQuorum({ client, tls }: PeerAccess, url: string): Promise<boolean> {
  const { address, secure } = dialTargetOf(url);
  const channel = client.connect(address, secure ? (tls ?? {}) : undefined);
  try {
    const answer = await channel.unary(storepb.Backup.ReadLog, {}, { timeoutMs: quorumProofMs }).catch(unlessSilent);
    return answer !== undefined;
  } finally {
    channel.close();
  }
}

function unlessSilent(error: unknown): undefined {
  if (error instanceof AppError || error instanceof RpcError) return undefined;
  throw error;
}
