// How fast a control plane gets all pods of a new Deployment Running and ready, and what each pod costs it. The process
// that simulates the nodes is not counted.
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiClient } from "../apiserver/client.ts";
import type { Figures } from "../upstream/compare.ts";
import type { ControlPlane } from "../upstream/control-planes.ts";
import { startFleet } from "../upstream/fleet.ts";
import { memoryFigures, processFigures, startCpuClock } from "./process-figures.ts";
import { startProfiles } from "./profiles.ts";
import { countStillReady, readySince } from "./ready-nodes.ts";
import { quantile, readRequests, type Requests, since } from "./requests.ts";

const deploymentsPath = "/apis/apps/v1/namespaces/default/deployments";
const pollMs = 200;
const readyMsMax = 1_800_000;
/** Kinds of request that are rarer than this get no figures. */
const requestsPerPodMin = 0.01;

export async function measureScaleUp(
  plane: ControlPlane,
  { nodes, pods }: { readonly nodes: number; readonly pods: number },
): Promise<Figures> {
  const { client } = plane;
  await using _fleet = await startFleet(plane, { nodes, leaseSeconds: 100 });
  const nodesBefore = await readySince(client);
  const requestsBefore = await readRequests([client]);
  const stopProfiles = startProfiles(plane.pids);
  const cpuSecondsSince = startCpuClock(plane);
  const beganMs = performance.now();
  await createDeployment(client, pods);
  await untilReady(client, pods);
  const costs = {
    "pods per second": (pods * 1000) / (performance.now() - beganMs),
    ...processFigures(plane, "CPU ms per pod", (pid) => (cpuSecondsSince(pid) * 1000) / pods),
    ...memoryFigures(plane, "all pods"),
  };
  stopProfiles();
  return {
    ...costs,
    ...requestFigures(since(requestsBefore, await readRequests([client])), pods),
    "nodes that did not stay Ready": nodes - (await countStillReady(client, nodesBefore)),
  };
}

async function createDeployment(client: ApiClient, replicas: number): Promise<void> {
  const labels = { app: "web" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web" }] } };
  const { status, body } = await client.ask("POST", deploymentsPath, {
    metadata: { name: "web" },
    spec: { replicas, selector: { matchLabels: labels }, template },
  });
  if (status !== 201) throw new Error(`the Deployment was not created: ${String(body)}`);
}

async function untilReady(client: ApiClient, pods: number): Promise<void> {
  const deadlineMs = performance.now() + readyMsMax;
  for (let ready = 0; ready < pods; await sleep(pollMs)) {
    if (performance.now() > deadlineMs)
      throw new Error(`only ${ready} of ${pods} pods are ready after ${readyMsMax / 1000} s`);
    const { status, body } = await client.ask("GET", `${deploymentsPath}/web`);
    if (status !== 200) throw new Error(`the Deployment cannot be read: ${status}`);
    ready = (JSON.parse(String(body)) as { status?: { readyReplicas?: number } }).status?.readyReplicas ?? 0;
  }
}

function requestFigures(requests: Requests, pods: number): Figures {
  const frequent = [...requests].filter(([, { total }]) => total / pods >= requestsPerPodMin);
  return Object.fromEntries([
    ...frequent.map(([name, { total }]) => [`requests per pod, ${name}`, total / pods] as const),
    ...frequent.map(([name, latency]) => [`p99 ms, ${name}`, quantile(latency, 0.99) * 1000] as const),
  ]);
}
