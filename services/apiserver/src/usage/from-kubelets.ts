// Usage over the last minutes, from the samples that each kubelet keeps. Any node may have had a pod that is deleted now,
// so every kubelet is asked.
import { type JsonObject, objectsAt, stringAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ClientTls } from "@keelson/ports";
import { fetchJson, type FetchWorld } from "../egress/fetch-bytes.ts";
import { metricsKubeletsAtOnce } from "../limits.ts";
import { recentNodesMax, usageStepMsMin } from "./limits.ts";
import { addTo, type UsageQuery, type UsageSeries, UsageTable } from "./usage-query.ts";

export type Kubelet = { readonly node: string; readonly url: string };

export type KubeletsParts = {
  readonly world: FetchWorld;
  readonly config: { readonly kubeletTls: ClientTls | undefined };
};

export async function usageFromKubelets(
  { world, config }: KubeletsParts,
  kubelets: readonly Kubelet[],
  query: UsageQuery,
  isCancelled: () => boolean,
): Promise<{ readonly table: UsageTable; readonly notes: readonly string[] }> {
  const wanted = kubelets.filter(({ node }) => query.resource === "pods" || isNamed(query, node));
  const waiting = wanted.slice(0, recentNodesMax);
  const table = new UsageTable(query);
  const silent: string[] = [];
  const work = async (): Promise<void> => {
    for (let kubelet = waiting.pop(); kubelet !== undefined && !isCancelled(); kubelet = waiting.pop()) {
      try {
        const fetch = {
          origin: kubelet.url,
          target: `/stats/recent?namespace=${query.namespace}`,
          tls: config.kubeletTls,
        };
        addNode(table, query, { node: kubelet.node, document: ((await fetchJson(world, fetch)) ?? {}) as JsonObject });
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        silent.push(kubelet.node);
      }
    }
  };
  await Promise.all(Array.from({ length: metricsKubeletsAtOnce }, work));
  const notes = [
    ...(silent.length === 0 ? [] : [`${silent.length} of ${wanted.length} nodes did not answer.`]),
    ...(wanted.length <= recentNodesMax ? [] : [`Only ${recentNodesMax} of ${wanted.length} nodes were asked.`]),
  ];
  return { table, notes };
}

function isNamed({ names }: UsageQuery, name: string): boolean {
  return names.length === 0 || names.includes(name);
}

function addNode(
  table: UsageTable,
  query: UsageQuery,
  { node, document }: { node: string; document: JsonObject },
): void {
  if (query.resource === "nodes") return addPoints(table.series(node, ""), query, document["node"]);
  for (const container of objectsAt(document, "containers")) {
    const [pod, workloads] = [stringAt(container, "pod"), container["workloads"]];
    const isOwned = query.workload === "" || (Array.isArray(workloads) && workloads.includes(query.workload));
    if (isOwned && isNamed(query, pod))
      addPoints(table.series(pod, stringAt(container, "container")), query, container["points"]);
  }
}

/** A step has the mean CPU usage and the highest memory usage of its samples. The window allows for a late sample. */
function addPoints(series: UsageSeries, { stepMs, timesMs }: UsageQuery, listed: unknown): void {
  const points = (Array.isArray(listed) ? listed : [])
    .filter((point) => Array.isArray(point))
    .map((point) => point.map(Number));
  const windowMs = Math.max(stepMs, 1.5 * usageStepMsMin);
  for (const [index, endMs] of timesMs.entries()) {
    const within = points.filter(([atMs = 0]) => atMs > endMs - windowMs && atMs <= endMs);
    if (within.length === 0) continue;
    addTo(series.cpuCores, index, within.reduce((sum, [, cores = 0]) => sum + cores, 0) / within.length);
    addTo(series.memoryBytes, index, Math.max(...within.map(([, , bytes = 0]) => bytes)));
  }
}
