// A soak test on real nodes: batches of pods, each with a Service, are created and deleted for as long as requested.
// The nodes' resources are counted at the start, every minute and at the end, which reveals per-pod leaks.
import { setTimeout as sleep } from "node:timers/promises";
import { createPrng } from "@keelson/base";
import { type Census, leftovers, takeCensus } from "./checkers/leftovers.ts";
import { becomes } from "./becomes.ts";
import { NodesCluster } from "./cluster/nodes-cluster.ts";
import { settleLimitMs } from "./nodes-run.ts";

export type SoakOptions = {
  readonly minutes: number;
  readonly seed: number;
  /** A line of progress. */
  readonly say: (line: string) => void;
  readonly onStart: (stop: () => Promise<void>) => void;
};

/** Batches of pods that exist at the same time. */
const batchesAtOnce = 3;
const lineEveryMs = 60_000;
const readyLimit = "--timeout=120s";

/** Resolves with the resources that the nodes have leaked; empty on success. */
export async function soak({ minutes, seed, say, onStart }: SoakOptions): Promise<readonly string[]> {
  const cluster = await NodesCluster.start(onStart);
  try {
    const prng = createPrng(seed);
    // What the first pods leave is shared by all that follow.
    await add(cluster, "warm-up");
    await remove(cluster, "warm-up");
    await sleep(settleLimitMs / 10);
    const before = await takeCensus(cluster);
    const startedMs = performance.now();
    const batches: string[] = [];
    let made = 0;
    let lineMs = startedMs;
    while (performance.now() - startedMs < minutes * 60_000) {
      const batch = `batch-${++made}`;
      batches.push(batch);
      await add(cluster, batch);
      while (batches.length >= batchesAtOnce)
        await remove(cluster, batches.splice(prng.below(batches.length), 1)[0] ?? batch);
      if (performance.now() - lineMs < lineEveryMs) continue;
      lineMs = performance.now();
      const took = Math.round((lineMs - startedMs) / 60_000);
      say(`${took} min, ${made * podsPerBatch} pods so far; ${summary(await takeCensus(cluster))}`);
    }
    for (const batch of batches) await remove(cluster, batch);
    let after = before;
    await becomes(async () => {
      after = await takeCensus(cluster);
      return leftovers(before, after).length === 0;
    }, settleLimitMs);
    say(`${made * podsPerBatch} pods in ${Math.round((performance.now() - startedMs) / 60_000)} min`);
    say(table(before, after));
    return leftovers(before, after);
  } finally {
    await cluster.stop();
  }
}

/** A web server on each node, one with volumes, one that ends by itself, one that fails and starts again; and a Service. */
function batchOf({ image, nodes }: NodesCluster, batch: string): readonly object[] {
  const metadata = (name: string) => ({ name: `${batch}-${name}`, labels: { batch } });
  const pod = (name: string, spec: object, container: object = {}): object => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: metadata(name),
    spec: { terminationGracePeriodSeconds: 1, containers: [{ name: "main", image, ...container }], ...spec },
  });
  const volumeMounts = [
    { name: "memory", mountPath: "/memory" },
    { name: "disk", mountPath: "/disk", subPath: "part" },
  ];
  const volumes = [
    { name: "memory", emptyDir: { medium: "Memory" } },
    { name: "disk", emptyDir: {} },
  ];
  return [
    ...nodes.map((nodeName, i) => pod(`web-${i}`, { nodeName })),
    pod("volumes", { volumes }, { volumeMounts }),
    pod("done", { restartPolicy: "Never" }, { command: ["true"] }),
    pod("fails", {}, { command: ["false"] }),
    {
      apiVersion: "v1",
      kind: "Service",
      metadata: metadata("web"),
      spec: { selector: { batch }, ports: [{ port: 80 }] },
    },
  ];
}
const podsPerBatch = 5;

async function add(cluster: NodesCluster, batch: string): Promise<void> {
  await cluster.apply({ apiVersion: "v1", kind: "List", items: batchOf(cluster, batch) });
  const web = cluster.nodes.map((_, i) => `pod/${batch}-web-${i}`);
  await cluster.kubectl("wait", "--for=condition=Ready", ...web, readyLimit);
}

async function remove(cluster: NodesCluster, batch: string): Promise<void> {
  await cluster.kubectl("delete", "pod,service", "-l", `batch=${batch}`, readyLimit);
}

/** All nodes together. */
function sums(census: Census): ReadonlyMap<string, number> {
  const sum = new Map<string, number>();
  for (const [name, count] of census) {
    const what = name.slice(name.indexOf(" ") + 1);
    sum.set(what, (sum.get(what) ?? 0) + count);
  }
  return sum;
}

function summary(census: Census): string {
  return [...sums(census)].map(([what, count]) => `${count} ${what}`).join(", ");
}

function table(before: Census, after: Census): string {
  const end = sums(after);
  const rows = [...sums(before)].map(([what, count]) => [what, String(count), String(end.get(what) ?? 0)] as const);
  return [["on all nodes", "start", "end"] as const, ...rows]
    .map(([what, first, last]) => `${what.padEnd(22)}${first.padStart(8)}${last.padStart(8)}`)
    .join("\n");
}
