// `--force-new-cluster` turns one member's data into a single-member cluster after the others are permanently lost. It
// is rejected while another member still responds, because that one would replicate its own history back to this one.
import { AppError } from "@keelson/base";
import type { ClusterDescription } from "@keelson/replication";
import type { StoreConfig } from "./config.ts";
import type { StoreIdentity } from "./member/store-identity.ts";

/** Asks the member at a peer URL for the membership. Rejects with AppError when it is unreachable. */
export type DescribeCluster = (peerUrl: string) => Promise<ClusterDescription>;

/** `initialCluster`: the members that the flags name, or those of the log. Rejects with AppError `store.not-alone`. */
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
  if (url === undefined) return;
  const text = `--force-new-cluster: another member of the cluster answers at ${url}: stop it, or start without the flag`;
  throw new AppError("store.not-alone", text);
}

async function isOf(clusterId: bigint, url: string, describe: DescribeCluster): Promise<boolean> {
  try {
    return (await describe(url)).clusterId === clusterId;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false; // unreachable
  }
}
