// The store's CPU time in a cluster of simulated nodes that starts pods at a steady rate. Writes come few at a time there,
// so Raft's rounds cost more than the writes in them. With `--checkout`, another version runs the same load.
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type * as LocalClusters from "../e2e/local-cluster.ts";
import { cpuSeconds } from "../harness/process-usage.ts";
import { thisCheckout } from "../harness/store-members.ts";
import { adminKeys, type ApiClient, connect } from "./apiserver/client.ts";
import { median } from "./median.ts";

const options = {
  nodes: { type: "string", default: "1000" },
  /** Pods per second. */
  rate: { type: "string", default: "15" },
  /** The length of the warm-up, and of each of the three turns. */
  seconds: { type: "string", default: "20" },
  checkout: { type: "string" },
} as const;

type Load = { readonly nodes: number; readonly rate: number; readonly seconds: number };

const turns = 3;

export async function storeCluster(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options });
  const load = { nodes: Number(values.nodes), rate: Number(values.rate), seconds: Number(values.seconds) };
  const ours = await measure(thisCheckout, load);
  if (values.checkout === undefined) return;
  const theirs = await measure(resolve(values.checkout), load);
  process.stdout.write(`this version takes ${(ours / theirs).toFixed(2)} of the other's CPU time\n`);
}

/** Returns the share of a core that the three members take together, as the median of the turns. */
async function measure(checkout: string, load: Load): Promise<number> {
  const harness = (await import(`${checkout}/test/e2e/local-cluster.ts`)) as typeof LocalClusters;
  await using cleanup = new AsyncDisposableStack();
  const cluster = await harness.startLocalCluster([
    ...harness.smallControlPlane.filter((flag) => !flag.startsWith("--store-members")),
    ...["--store-members=3", "--port-base=25600", "--runtime=hollow", `--nodes=${load.nodes}`],
    "--extra-args=kubelet.node-lease-duration=40",
  ]);
  cleanup.defer(() => cluster.remove());
  const api = connect(cluster.report.apiservers[0] ?? "", adminKeys(cluster.dataDir), 1);
  cleanup.defer(api.close);
  const members = cluster.report.processes.filter(({ kind }) => kind === "store");
  const cpu = (): number => members.reduce((sum, { pid = 0 }) => sum + cpuSeconds(pid), 0);
  let revision = await startPods(api, load);
  const shares: number[] = [];
  for (let turn = 0; turn < turns; turn++) {
    const before = { cpu: cpu(), revision };
    revision = await startPods(api, load);
    const share = (cpu() - before.cpu) / load.seconds;
    const rate = (revision - before.revision) / load.seconds;
    process.stdout.write(
      `${checkout}: ${(share * 100).toFixed(1)} % of a core at ${rate.toFixed(0)} writes a second\n`,
    );
    shares.push(share);
  }
  return median(shares) ?? Number.NaN;
}

/** Creates a Deployment every second, and returns the revision of the last one. */
async function startPods(api: ApiClient, { rate, seconds }: Load): Promise<number> {
  const startedMs = performance.now();
  let revision = 0;
  for (let second = 1; second <= seconds; second++) {
    const labels = { app: `web-${Math.floor(startedMs)}-${second}` };
    const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web" }] } };
    const { status, body } = await api.ask("POST", "/apis/apps/v1/namespaces/default/deployments", {
      metadata: { name: labels.app },
      spec: { replicas: rate, selector: { matchLabels: labels }, template },
    });
    if (status !== 201) throw new Error(`a write failed: ${body.toString()}`);
    revision = Number(JSON.parse(body.toString()).metadata.resourceVersion);
    await sleep(Math.max(0, startedMs + second * 1_000 - performance.now()));
  }
  return revision;
}
