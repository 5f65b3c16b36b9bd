// Runs scenarios on one side. `isolation.ts` starts this program in new namespaces, with the path of its job as argument.
// It prints one outcome per line.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Node } from "@keelson/api";
import { type Api, connectApi } from "../../../interop/conformance/framework/api.ts";
import { eventually, runCommand } from "../../../e2e/local-cluster.ts";
import { ensureTestImage } from "../../../fixtures/image/recipe.ts";
import { loadScenarioFiles } from "../catalog.ts";
import { ClusterClock } from "./cluster-clock.ts";
import { type Cluster, nodes, startCluster } from "./clusters.ts";
import type { Job } from "./isolation.ts";
import { serveRegistry } from "./registry.ts";
import { runScenarios } from "./run-scenarios.ts";
import { Watches } from "./watches.ts";

const readyLimitMs = 180_000;

// A scenario that has ended may leave waits behind, which the abort then rejects.
process.on("unhandledRejection", (reason) => {
  if ((reason as Error).name !== "AbortError") process.stderr.write(`unhandled rejection: ${String(reason)}\n`);
});

const job = JSON.parse(readFileSync(process.argv[2] ?? "", "utf8")) as Job;
const files = await loadScenarioFiles(job.files);
const chosen = files.flatMap(({ scenarios }) => scenarios).filter(({ name }) => job.names.includes(name));
const stopRegistry = await serveRegistry();
const started = await startCluster(job);
for (const signal of ["SIGTERM", "SIGINT"])
  process.on(signal, () => void started.stop().finally(() => process.exit(1)));
try {
  await runOn(started);
} finally {
  await started.stop();
  stopRegistry();
}
// Scenarios that timed out may have left connections and child processes, which end with the PID namespace.
process.stdout.write("", () => process.exit(0));

async function runOn(cluster: Cluster): Promise<void> {
  const api = connectApi(cluster.kubeconfig);
  const watches = new Watches(api);
  await nodesReady(api);
  await eventually("discovery", () => watches.discover().then(() => true), readyLimitMs);
  await Promise.all(["Pod", "Event"].map((kind) => watches.watch(kind)));
  const imports = new Map<string, Promise<void>>();
  const importImage = (archive: string): Promise<void> => {
    const imported = imports.get(archive) ?? importOnNodes(cluster, archive);
    imports.set(archive, imported);
    return imported;
  };
  let built: ReturnType<typeof ensureTestImage> | undefined;
  const testImage = async (): Promise<string> => {
    const { archive, reference } = await (built ??= ensureTestImage(join(job.directory, "test-image")));
    await importImage(archive);
    return reference;
  };
  const clock = new ClusterClock();
  const ticking = clock.run(() => api.text("/api/v1/namespaces/default"));
  await runScenarios(
    chosen,
    { side: job.side, cluster, clock, api, watches, importImage, testImage },
    {
      parallel: job.parallel,
      timeoutSeconds: job.timeoutSeconds,
      report: (outcome) => process.stdout.write(`${JSON.stringify(outcome)}\n`),
      nodesReady: () => nodesReady(api),
    },
  );
  clock.stop();
  await ticking;
  watches.stop();
  api.close();
}

/** After a restart the Node may still say Ready, so each kubelet must also answer. */
async function nodesReady(api: Api): Promise<void> {
  const isReady = async (name: string): Promise<boolean> => {
    await api.text(`/api/v1/nodes/${name}/proxy/healthz`);
    const { spec, status } = await api.call<Node>("GET", `/api/v1/nodes/${name}`);
    const ready = status?.conditions?.find(({ type }) => type === "Ready");
    return ready?.status === "True" && !spec?.taints?.some(({ key }) => key.startsWith("node.kubernetes.io/"));
  };
  for (const { name } of nodes) await eventually(`${name} to be Ready`, () => isReady(name), readyLimitMs);
}

async function importOnNodes(cluster: Cluster, archive: string): Promise<void> {
  for (const { name } of nodes) {
    const [program = "", ...words] = cluster.enter(name);
    const { code, err } = await runCommand(program, [...words, "ctr", "-n", "k8s.io", "images", "import", archive]);
    if (code !== 0) throw new Error(`importing ${archive} on ${name}: ${err}`);
  }
}
