// The Deployment that the cluster benchmarks scale.
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiClient } from "../apiserver/client.ts";

export const deploymentPath = "/apis/apps/v1/namespaces/default/deployments/web";
const lookMs = 200;
const patienceMs = 1_800_000;

export async function untilReady(client: ApiClient, pods: number, startedMs: number): Promise<void> {
  for (let ready = 0; ready < pods; await sleep(lookMs)) {
    const { status, body } = await client.ask("GET", deploymentPath);
    if (status !== 200) throw new Error(`${deploymentPath}: ${status}`);
    const now = (JSON.parse(String(body)) as { status?: { readyReplicas?: number } }).status?.readyReplicas ?? 0;
    const elapsedMs = performance.now() - startedMs;
    if (elapsedMs > patienceMs) throw new Error(`only ${now} of ${pods} pods are ready after ${elapsedMs / 1000} s`);
    ready = now;
  }
}
