// Measures history queries at growing numbers of kept revisions, and what the index costs beside a write. The history
// is written straight to the store, with the mix and the causes of a running cluster.
import { rmSync } from "node:fs";
import { parseArgs } from "node:util";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { must } from "@keelson/base";
import { createEtcdClient, type EtcdClient } from "@keelson/feeds";
import { History } from "@keelson/history";
import { silentTelemetry } from "@keelson/sim";
import { temporaryDirectory } from "../e2e/local-cluster.ts";
import { repeat } from "./apiserver/repeat.ts";
import { type BenchServer, startServer } from "./apiserver/servers.ts";
import { HistoryWriter } from "./history/history-writer.ts";

const options = { revisions: { type: "string", default: "100000,1000000" } } as const;
const portBase = 27_600;
const samples = 21;

/** Each gets the index of an application, so that no two samples ask the same. */
const queries: Readonly<Record<string, (app: number) => string>> = {
  "log of one object": (app) => `changes?object=deploy/app-${app}&namespace=default&limit=50`,
  "blame of one object": (app) => `blames?object=deploy/app-${app}&namespace=default`,
  "why of one object": (app) => `explanations?object=deploy/app-${app}&namespace=default`,
  "why of one field": (app) => `explanations?object=deploy/app-${app}&namespace=default&field=image`,
  "log, object with 1 % of all changes": (app) => `changes?object=deploy/hot&namespace=default&limit=${50 + app}`,
  "blame, the same object": () => "blames?object=deploy/hot&namespace=default",
  "why, the same object": () => "explanations?object=deploy/hot&namespace=default",
  "log of the cluster": (app) => `changes?limit=${50 + app}`,
  "log of a user without changes": (app) => `changes?by=nobody-${app}`,
};

export async function history(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const directory = temporaryDirectory("history");
  const server = await startServer("keelson", directory, portBase, { "etcd-compaction-interval": "0s" });
  const store = createEtcdClient({
    rpcClient: createGrpcClient(),
    endpoints: [server.storeUrl],
    tls: undefined,
    clock: createNodeClock(),
    telemetry: silentTelemetry,
  });
  try {
    const writer = new HistoryWriter(store);
    for (const revisions of values.revisions.split(",").map(Number)) {
      await writer.writeUntil(revisions);
      process.stdout.write(`${await store.revision()} revisions; median and slowest of ${samples} queries, in ms\n`);
      for (const [name, target] of Object.entries(queries)) await time(server, name, target);
      await indexCost(server, store);
    }
  } finally {
    store.close();
    await server.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function time({ client }: BenchServer, name: string, target: (app: number) => string): Promise<void> {
  const times: number[] = [];
  await client.ask("GET", "/apis/history.keelson.io/v1/revisions/now"); // the index has caught up with the bulk load
  for (let app = 0; app < samples; app++) {
    const started = performance.now();
    const { status, body } = await client.ask("GET", `/apis/history.keelson.io/v1/${target(app)}`);
    if (status !== 200) throw new Error(`${name}: ${String(body)}`);
    times.push(performance.now() - started);
  }
  times.sort((a, b) => a - b);
  const shown = [times[samples >> 1], times.at(-1)].map((ms) => (ms ?? 0).toFixed(0).padStart(5));
  process.stdout.write(`  ${name.padEnd(38)}${shown.join(" ")}\n`);
}

/** Builds a second index in this process, and compares its CPU time for each revision with that of a write. */
async function indexCost(server: BenchServer, store: EtcdClient): Promise<void> {
  const writes = 5_000;
  const create = (): ReturnType<BenchServer["client"]["ask"]> =>
    server.client.ask("POST", "/api/v1/namespaces/default/configmaps", {
      metadata: { generateName: "c-" },
      data: { a: "b" },
    });
  await repeat(writes, create); // until its path is compiled
  const beforeWrites = server.cpu();
  await repeat(writes, create);
  const writeMicros = ((server.cpu() - beforeWrites) * 1e6) / writes;
  const [storeBefore, ownBefore, started] = [server.cpu(), process.cpuUsage(), performance.now()];
  const index = await new History({ ...store, ...must(store.history, "the client is connected") }).catchUp();
  const { user, system } = process.cpuUsage(ownBefore);
  const indexMicros = ((server.cpu() - storeBefore) * 1e6 + user + system) / index.revision;
  process.stdout.write(
    `  index: rebuilt in ${((performance.now() - started) / 1000).toFixed(1)} s, ${indexMicros.toFixed(1)} µs of CPU for each revision, ` +
      `${((100 * indexMicros) / writeMicros).toFixed(1)} % of a write's ${writeMicros.toFixed(0)} µs; ` +
      `the API server has ${server.memoryMb().toFixed(0)} MB\n`,
  );
}
