// `--force-new-cluster` is rejected while another member still responds, because the store would then run twice. This is
// the check of the members that the flags name; `recovery/recover.ts` checks those of the log, and does the rest.
import { AppError } from "@keelson/base";
import type { ClusterDescription } from "@keelson/replication";
import type { StoreConfig } from "./config.ts";
import type { StoreIdentity } from "./member/store-identity.ts";

/** Asks the member at a peer URL for the membership. Rejects with AppError when it is unreachable. */
export type DescribeCluster = (peerUrl: string) => Promise<ClusterDescription>;

/** Rejects with AppError `store.not-alone`. */
export async function requireAlone(
  config: Pick<StoreConfig, "advertisePeerUrls"> & {
    readonly initialCluster: readonly { readonly peerUrls: readonly string[] }[];
  },
  { clusterId }: StoreIdentity,
  describe: DescribeCluster,
): Promise<void> {
  const own = new Set(config.advertisePeerUrls);
  const others = config.initialCluster.flatMap(({ peerUrls }) => peerUrls).filter((url) => !own.has(url));
  const answers = await Promise.all(others.map(async (url) => ((await isOf(clusterId, url, describe)) ? [url] : [])));
  const [url] = answers.flat();
  if (url !== undefined) throw notAlone(url);
}

export function notAlone(url: string): AppError {
  const remedy =
    "start without the flag, or, if the rest are lost for good, stop all members and force the one with the highest Raft index in etcdctl endpoint status";
  return new AppError(
    "store.not-alone",
    `--force-new-cluster: another member of the cluster answers at ${url}: ${remedy}`,
  );
}

async function isOf(clusterId: bigint, url: string, describe: DescribeCluster): Promise<boolean> {
  try {
    return (await describe(url)).clusterId === clusterId;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false; // unreachable
  }
}
