// Asks a member's peer port for the cluster id and the membership. A joining member calls it before it has an identity,
// and an isolated member calls it to find out whether it was removed.
import { AppError, messageOf } from "@keelson/base";
import { type RpcClient, RpcError, type TlsMaterial } from "@keelson/ports";
import { raftpb } from "@keelson/wire";
import { describeTimeoutMs } from "./limits.ts";
import { decodeLogMark } from "./membership.ts";
import type { PeerDescription } from "./peer-transport.ts";
import { dialTargetOf } from "./store-url.ts";

export interface ClusterDescription extends PeerDescription {
  readonly clusterId: bigint;
}

/** Rejects with AppError `raft.unreachable` when nobody answers at `url`. */
export async function describeCluster(options: {
  readonly client: RpcClient;
  /** For a secure URL. */
  readonly tls: Partial<TlsMaterial> | undefined;
  readonly url: string;
}): Promise<ClusterDescription> {
  const { client, tls, url } = options;
  const { address, secure } = dialTargetOf(url);
  const channel = client.connect(address, secure ? (tls ?? {}) : undefined);
  try {
    const answer = await channel.unary(raftpb.Transport.Describe, {}, { timeoutMs: describeTimeoutMs });
    if (answer.mark === undefined) throw new AppError("raft.malformed", "the cluster description has no membership");
    const mark = decodeLogMark(raftpb.LogMark.encode(answer.mark));
    return { clusterId: answer.clusterId, mark, met: answer.met };
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    throw new AppError("raft.unreachable", `cannot get the member list from ${url}: ${messageOf(error)}`, {
      retryable: true,
      cause: error,
    });
  } finally {
    channel.close();
  }
}
