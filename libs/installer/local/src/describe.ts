// The report of a local cluster.
import { type ClusterReport, type Layout, type ProcessSpec, type ProcessState, reportOf } from "@keelson/supervisor";
import type { ClusterIdentity } from "./cluster-file.ts";
import { ports } from "./layout.ts";
import { apiserverUrls, natsUrls, storeClientUrls } from "./cluster-addresses.ts";

export type Described = Pick<ClusterReport, "backup" | "dashboard" | "nodes" | "sample" | "warnings"> & {
  readonly identity: ClusterIdentity;
  readonly layout: Layout;
  readonly specs: readonly ProcessSpec[];
  readonly states: readonly ProcessState[];
};

export async function describeCluster(described: Described): Promise<ClusterReport> {
  const { identity, layout, specs, states, nodes, sample, warnings } = described;
  const { options } = identity;
  const secure = !options.insecureStore;
  const processes = await Promise.all(
    states.map((state) =>
      reportOf(
        state,
        specs.find((spec) => spec.name === state.name),
      ),
    ),
  );
  return {
    dataDir: layout.dataDir,
    kubeconfig: options.storeOnly ? undefined : layout.adminKubeconfig,
    server: options.storeOnly ? undefined : `https://127.0.0.1:${ports.loadBalancer(options)}`,
    dashboard: described.dashboard,
    apiservers: apiserverUrls(options),
    store: {
      endpoints: storeClientUrls(options),
      ca: secure ? layout.pki("store-ca.crt") : undefined,
      cert: secure ? layout.pki("store-client.crt") : undefined,
      key: secure ? layout.pki("store-client.key") : undefined,
    },
    nats: { servers: states.some((state) => state.kind === "nats") ? natsUrls(options) : [] },
    processes,
    members: storeClientUrls(options).map((clientUrl, i) => ({
      name: `store-${i + 1}`,
      pid: states.find((state) => state.name === `store-${i + 1}`)?.pid,
      clientUrl,
      peerUrl: `${secure ? "https" : "http"}://127.0.0.1:${ports.storePeer(options, i + 1)}`,
      dataDir: layout.data(`store-${i + 1}`),
    })),
    nodes,
    ...(sample === undefined ? {} : { sample }),
    warnings: [...warnings, ...processes.flatMap((process) => process.warnings ?? [])],
    backup: described.backup,
  };
}
