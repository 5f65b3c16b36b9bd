// Reads revisions from the store's history: what changed, and who caused it.
import type { ConnectedEtcdClient } from "@keelson/feeds";
import { storepb } from "@keelson/wire";

/** The revisions that are still retained, in the requested order. */
export async function storedRevisions(
  client: ConnectedEtcdClient,
  revisions: readonly number[],
): Promise<readonly storepb.StoredRevision[]> {
  const answer = await client.call((channel, { timeoutMs }) =>
    channel.unary(storepb.History.Revisions, { revisions }, { timeoutMs }),
  );
  return answer.revisions;
}
