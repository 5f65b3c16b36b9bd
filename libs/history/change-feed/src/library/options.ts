// The options of `keelson/feed`. This file imports only types, because its declarations are shipped to users.
import type { FeedSelection } from "../events.ts";

/** Which cluster to follow, and what of it. */
export type ClusterOptions = FeedSelection & {
  /** The path of a kubeconfig. The default is kubectl's: $KUBECONFIG, then ~/.kube/config, then the pod's ServiceAccount. */
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
};

export type ReadOptions = {
  /** The cursor of the last event that was handled. Without one, the feed starts with a reset and a snapshot. */
  readonly cursor?: string | undefined;
  /** Ends the feed, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Gets each error after which the feed reconnects or recovers. It can throw to end the feed. */
  readonly onRetry?: ((error: Error) => void) | undefined;
};

export type FollowOptions = ClusterOptions & ReadOptions;

export type FollowNatsOptions = ReadOptions & {
  /** Each is `[nats://|tls://][USER:PASSWORD@|TOKEN@]HOST[:PORT]`. A string may list several, separated by commas. */
  readonly servers: string | readonly string[];
  /** The relay's `--stream`. The default is `KEELSON`. */
  readonly stream?: string | undefined;
  /** Files as for the relay's flags `--nats-*`. */
  readonly caFile?: string | undefined;
  readonly credentialsFile?: string | undefined;
  readonly nkeySeedFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /** The relay's cluster and selection. With it, the reader fills a gap in the stream from the API instead of resetting. */
  readonly repair?: ClusterOptions | undefined;
};
