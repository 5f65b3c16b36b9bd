// Creates the data directory of a fork: a new cluster whose store holds objects from another one before its control
// plane first starts. `keelson up` then runs it like any other.
import { readFileSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, utf8 } from "@keelson/base";
import { defaultHistory } from "@keelson/components/history";
import { createEtcdClient } from "@keelson/feeds";
import type { Logger } from "@keelson/ports";
import { askControl, type ClusterReport, layoutOf, portIsFree } from "@keelson/supervisor";
import { saveIdentity } from "./cluster-file.ts";
import { startCluster } from "./cluster.ts";
import { portsInUse } from "./layout.ts";
import { forkNodesFile } from "./node-processes.ts";
import type { ClusterOptions } from "./options.ts";

export type ForkContents = {
  readonly portBase: number;
  /** The revision of the original that it starts from. */
  readonly revision: number;
  /** As `keelson-hollow --nodes-file` reads them. */
  readonly nodes: readonly object[];
  readonly entries: readonly { readonly key: string; readonly value: string }[];
};

const storeReadyMs = 60_000;
const writesAtOnce = 64;
const silent: Logger = { log: () => undefined, with: () => silent };

/** One of each component, and no event log. */
function optionsOf(portBase: number, nodes: number): ClusterOptions {
  const replicas = { storeMembers: 1, natsServers: 0, apiservers: 1, schedulers: 1, controllerManagers: 1 };
  return {
    ...replicas,
    portBase,
    nodes,
    runtime: "hollow",
    isFork: true,
    ...defaultHistory,
    insecureStore: false,
    storeOnly: false,
  };
}

/** The first range after the default one in which a fork's ports are free. */
export async function freePortBase(): Promise<number> {
  for (let portBase = 7600; portBase < 9600; portBase += 200) {
    const free = await Promise.all(portsInUse(optionsOf(portBase, 1)).map(({ port }) => portIsFree(port)));
    if (free.every(Boolean)) return portBase;
  }
  throw new AppError("net.address-in-use", "found no free ports from 7600 to 9600: use --port-base");
}

export async function createFork(dataDir: string, contents: ForkContents): Promise<void> {
  const layout = layoutOf(dataDir);
  const options = optionsOf(contents.portBase, contents.nodes.length);
  const cluster = { ...options, apiservers: 0, schedulers: 0, controllerManagers: 0, nodes: 0 };
  const request = {
    cluster,
    dataDir,
    detach: false,
    json: false,
    otlpEndpoint: undefined,
    runtime: "hollow",
    given: new Set<string>(),
  } as const;
  const running = await startCluster(request, dataDir, { onStep: () => undefined, onDown: () => undefined });
  try {
    await running.supervisor.allReady(storeReadyMs);
    const { store } = (await askControl(layout.controlSocket, "GET", "/cluster")) as ClusterReport;
    await fill(store, contents);
  } finally {
    await running.stop();
  }
  writeWhole(layout.data(forkNodesFile), JSON.stringify(contents.nodes));
  saveIdentity(layout.clusterFile, { ...running.identity, options: { ...running.identity.options, ...options } });
}

async function fill(store: ClusterReport["store"], { entries, revision }: ForkContents): Promise<void> {
  const pem = (path: string | undefined): string => readFileSync(path ?? "", "utf8");
  const client = createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: store.endpoints,
    tls: { ca: pem(store.ca), certificate: pem(store.cert), key: pem(store.key) },
    clock: createNodeClock(),
    telemetry: { logger: silent },
  });
  const cause = { actor: "system:apiserver", why: `forked from revision ${revision}`, at: Date.now() };
  try {
    for (let at = 0; at < entries.length; at += writesAtOnce)
      await Promise.all(
        entries.slice(at, at + writesAtOnce).map(({ key, value }) => client.create(key, utf8(value), { cause })),
      );
  } finally {
    client.close();
  }
}
