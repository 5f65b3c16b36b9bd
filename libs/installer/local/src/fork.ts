// Creates the data directory of a fork: a new cluster whose store holds objects from another one before its control
// plane first starts. `keelson up` then runs it like any other.
import { readFileSync } from "node:fs";
import { createNodeCiphers } from "@keelson/adapters/ciphers";
import { createNodeClock, createNodeEntropy } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, assert, utf8 } from "@keelson/base";
import { defaultHistory } from "@keelson/components/history";
import { encrypterOf, readEncryptionConfig } from "@keelson/service-apiserver/check-files";
import { type Layout, layoutOf, portIsFree } from "@keelson/supervisor";
import { saveIdentity } from "./cluster-file.ts";
import { startCluster } from "./cluster.ts";
import { keyringFileOf } from "./encryption.ts";
import { portsInUse } from "./layout.ts";
import { forkNodesFile } from "./node-processes.ts";
import type { ClusterOptions } from "./options.ts";
import { storeClient } from "./store-client.ts";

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
    await fill(options, layout, contents);
  } finally {
    await running.stop();
  }
  writeWhole(layout.data(forkNodesFile), JSON.stringify(contents.nodes));
  saveIdentity(layout.clusterFile, { ...running.identity, options: { ...running.identity.options, ...options } });
}

/** Secrets are encrypted before they are written, so that the store's files never have their values. */
async function fill(options: ClusterOptions, layout: Layout, { entries, revision }: ForkContents): Promise<void> {
  const config = readEncryptionConfig(readFileSync(keyringFileOf(layout), "utf8"));
  assert(config.ok, "the generated keys are a valid configuration");
  const tools = { ciphers: createNodeCiphers(), entropy: createNodeEntropy(), clock: createNodeClock() };
  const encrypter = encrypterOf(config.value, tools);
  const client = storeClient(options, layout);
  const cause = { actor: "system:apiserver", why: `forked from revision ${revision}`, at: Date.now() };
  const write = async ({ key, value }: ForkContents["entries"][number]): Promise<unknown> =>
    client.create(key, await encrypter.encrypt(utf8(key), utf8(value)), { cause });
  try {
    for (let at = 0; at < entries.length; at += writesAtOnce)
      await Promise.all(entries.slice(at, at + writesAtOnce).map(write));
  } finally {
    client.close();
  }
}
