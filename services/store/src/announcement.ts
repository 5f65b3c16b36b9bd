// Delays serving clients until this member's name and client URLs are published in the membership, so that a client
// that discovers endpoints from it (`etcdctl endpoint status --cluster`) finds them all.
import type { Scope } from "@keelson/ports";
import type { RaftGroup, RaftStatus } from "@keelson/replication";

/** The default of etcd 3.6's `--experimental-wait-cluster-ready-timeout`. */
const announcementWaitMs = 5_000;

/**
 * Resolves when the membership lists this member's `clientUrls`, or after five seconds. Without a quorum nothing can be
 * published, and serializable reads must still be served.
 */
export async function announced(
  group: Pick<RaftGroup, "status" | "onStatus">,
  clientUrls: readonly string[],
  scope: Scope,
): Promise<void> {
  const known = ({ members, memberId }: RaftStatus): boolean => {
    const listed = members.find(({ id }) => id === memberId)?.clientUrls;
    return listed !== undefined && clientUrls.every((url) => listed.includes(url));
  };
  if (known(group.status())) return;
  const waiting = scope.child("announcement");
  waiting.onStop(group.onStatus((status) => known(status) && void waiting.stop()));
  await waiting.sleep(announcementWaitMs);
  await waiting.stop();
}
