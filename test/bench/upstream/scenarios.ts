// What both control planes are measured on: being idle, and scaling a Deployment on the same simulated nodes.
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiClient } from "../apiserver/client.ts";
import { pod } from "../apiserver/objects.ts";
import { repeat } from "../apiserver/repeat.ts";
import { deploymentPath, untilReady } from "../cluster/deployment.ts";
import { cpuSecondsOf, memoryFigures, type Scenario } from "./compare.ts";
import { startFleet } from "./fleet.ts";

const settleMs = 5_000;
const boundPodsPerNode = 6;

type IdleSettings = Readonly<Record<"settle" | "window" | "pods", number>>;

/** Without nodes. Afterwards it gets `pods` pods that are bound to Nodes, which no kubelet runs. */
export function idle({ settle, window, pods }: IdleSettings): Scenario {
  return async (plane, startSeconds) => {
    const startCpu = cpuSecondsOf(plane);
    await sleep(settleMs);
    const started = memoryFigures(plane, `${settleMs / 1000} s after the start`);
    await sleep(Math.max(0, settle * 1000 - settleMs));
    const before = cpuSecondsOf(plane);
    await sleep(window * 1000);
    const figures = {
      "first start, seconds": startSeconds,
      "first start, CPU seconds": startCpu,
      ...started,
      "idle, % of one core": ((cpuSecondsOf(plane) - before) / window) * 100,
      ...memoryFigures(plane, "idle"),
    };
    if (pods === 0) return figures;
    await createBoundPods(plane.client, pods);
    await sleep(settleMs);
    return { ...figures, ...memoryFigures(plane, "bound pods") };
  };
}

async function createBoundPods(client: ApiClient, pods: number): Promise<void> {
  const nodes = Math.ceil(pods / boundPodsPerNode);
  await repeat(nodes, (index) => client.ask("POST", "/api/v1/nodes", { metadata: { name: `node-${index}` } }));
  await repeat(pods, (index) => {
    const unbound = pod(index) as { readonly spec: object };
    const spec = { ...unbound.spec, nodeName: `node-${index % nodes}` };
    return client.ask("POST", "/api/v1/namespaces/default/pods", { ...unbound, spec });
  });
}

/** The process that simulates the nodes is not counted. */
export function scaleUp({ nodes, pods }: { readonly nodes: number; readonly pods: number }): Scenario {
  return async (plane) => {
    await using _fleet = await startFleet(plane, { nodes, leaseSeconds: 100 });
    const [beganMs, before] = [performance.now(), cpuSecondsOf(plane)];
    await createDeployment(plane.client, pods);
    await untilReady(plane.client, pods, beganMs);
    return {
      "pods per second": (pods * 1000) / (performance.now() - beganMs),
      "CPU ms per pod": ((cpuSecondsOf(plane) - before) * 1000) / pods,
      ...memoryFigures(plane, "with all pods"),
    };
  };
}

async function createDeployment(client: ApiClient, replicas: number): Promise<void> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web" }] } };
  const { status, body } = await client.ask("POST", deploymentPath.replace(/\/web$/, ""), {
    metadata: { name: "web" },
    spec: { replicas, selector: { matchLabels: labels }, template },
  });
  if (status !== 201) throw new Error(`the Deployment was not created: ${String(body)}`);
}
