// Ends a member that returns after another voter has gone on without it. The new store has another cluster ID, so Raft
// never tells this member. It would wait for a leader for ever, serve old data, and form the old store again as soon as
// a second one returned. A member that has a leader is left alone: only the operator can choose between two running stores.
import { AppError } from "@keelson/base";
import { successorCheckMs } from "../limits.ts";
import type { StoreNode } from "../member/store-node.ts";
import { isSuccessor, type PeerAccess } from "./survivors.ts";

/** Watches until the member stops. `exit` gets AppError `store.superseded`. */
export function exitWhenSuperseded(
  node: StoreNode,
  { peers, exit }: { readonly peers: PeerAccess; readonly exit: (error: AppError) => void },
): void {
  const { group, options } = node;
  options.scope.run("superseded", async (scope) => {
    while (!scope.stopped) {
      await scope.sleep(successorCheckMs);
      if (scope.stopped || group.leader !== undefined) continue;
      const url = await findSuccessor(node, peers);
      if (url === undefined || scope.stopped || group.leader !== undefined) continue;
      const remedy = "keep its data directory until you have checked that store, then add it as a new member";
      exit(
        new AppError("store.superseded", `the store was recovered without this member, and runs at ${url}: ${remedy}`),
      );
      return;
    }
  });
}

/** Replicas are not asked: a takeover may be a rehearsal, which must not stop the voters. */
async function findSuccessor({ group, state }: StoreNode, peers: PeerAccess): Promise<string | undefined> {
  const { members, memberId } = group.status();
  const voters = members.filter(({ id, isLearner }) => id !== memberId && !isLearner);
  const urls = voters.flatMap(({ name, peerUrls }) => peers.addresses.urlsOf({ name, urls: peerUrls }));
  const answers = await Promise.all(urls.map((url) => isSuccessor(peers, url, state.lineage.id)));
  return urls[answers.indexOf(true)];
}
