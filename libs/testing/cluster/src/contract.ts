// What the host of a test cluster and its clients agree on.

export type ClusterOptions = {
  /** Runs the controllers, the scheduler and the simulated nodes. Default: true. */
  readonly controllers?: boolean | undefined;
  /** The number of simulated nodes. Default: 1, or 0 without controllers. */
  readonly nodes?: number | undefined;
  /** Further flags of the API server, each as `--name=value`. */
  readonly apiserverArgs?: readonly string[] | undefined;
};

/** The contents of `accessFile`. */
export type ClusterAccess = {
  /** The path of the administrator's kubeconfig. */
  readonly kubeconfig: string;
  /** The API server's URL. */
  readonly server: string;
  /** PEM. */
  readonly ca: string;
  /** The administrator's bearer token. */
  readonly token: string;
  /** The process of the API server and controllers. */
  readonly pid: number;
  readonly logFile: string;
};

export type ResetResult = {
  /** The resource version at which the cluster equals the tag. */
  readonly revision: number;
  /** The number of writes that it took. */
  readonly writes: number;
};

/** Beside the kubeconfig, which kubectl may rewrite. */
export const accessFile = "cluster.json";
/** The API server serves the operations of the test cluster below this path. */
export const controlPath = "/test-cluster/";
/** Names the state in which the cluster was handed over. */
export const startTag = "start";
