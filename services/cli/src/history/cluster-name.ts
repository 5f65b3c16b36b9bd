// How an answer names the cluster that it is about.
import type { RecordingStatus } from "@keelson/history";
import { withoutLogin } from "@keelson/base";

/** The field `cluster` of JSON output. */
export type ClusterName = {
  /** The kubeconfig's context. A pod's ServiceAccount has none. */
  readonly context?: string | undefined;
  /** The API server's URL. */
  readonly server: string;
  /** Set if the kubeconfig is that of a local cluster's data directory. */
  readonly dataDir?: string | undefined;
  /** Set if the history is a recording of the cluster: its directory or URL. */
  readonly recording?: string | undefined;
};

/** Names the cluster of the recording at `location`. */
export function recordedClusterName({ context, cluster }: RecordingStatus, location: string): ClusterName {
  return { context, server: withoutLogin(cluster.server), recording: withoutLogin(location) };
}

/** Such as `production (https://10.0.0.1:6443)`. It is not escaped. */
export function describeCluster({ context, server, dataDir, recording }: ClusterName): string {
  const title = dataDir === undefined ? context : describeLocalCluster(dataDir);
  const cluster = title === undefined ? server : `${title} (${server})`;
  return recording === undefined ? cluster : `${cluster}, recorded in ${recording}`;
}

/** A local cluster is known by its data directory, since all of them have the same context. */
export function describeLocalCluster(dataDir: string): string {
  return `the local cluster in ${dataDir}`;
}

/** The line with which a command names its cluster. It is not escaped. */
export function clusterLine(cluster: ClusterName): string {
  return `Cluster: ${describeCluster(cluster)}`;
}
