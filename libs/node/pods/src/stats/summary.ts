// `/stats/summary` of a kubelet: the document that metrics collectors and eviction tools read, in upstream's fields.
import { formatTime } from "@keelson/api";
import type { NodeStalls, Stalls } from "./pressure-stalls.ts";
import type { ContainerUsage, FilesystemUsage, Usage, UsageReport, VolumeUsage } from "./usage.ts";

export type StatsSummary = { readonly node: object; readonly pods: readonly object[] };

export function statsSummary({ node, containers, volumes = [] }: UsageReport, stalls?: NodeStalls): StatsSummary {
  const layers = node.layers ?? node.images;
  const pods = Map.groupBy(containers, ({ pod }) => pod.uid);
  return {
    node: {
      nodeName: node.name,
      startTime: formatTime(node.startedMs),
      ...timed(node, stalls?.node, { availableBytes: node.availableBytes }),
      fs: space(node.disk, node.disk.capacityBytes - node.disk.availableBytes, node.atMs),
      runtime: {
        imageFs: space(node.images, node.images.usedBytes, node.atMs),
        containerFs: space(layers, layers.usedBytes, node.atMs),
      },
      ...(node.pids && { rlimit: { time: formatTime(node.atMs), maxpid: node.pids.max, curproc: node.pids.used } }),
    },
    pods: [...pods].map(([uid, own]) => ({
      ...podStats(own, stalls),
      ...volumeStats(volumes.filter(({ podUid }) => podUid === uid)),
    })),
  };
}

function podStats(containers: readonly ContainerUsage[], stalls: NodeStalls | undefined): object {
  const [first] = containers;
  return {
    podRef: first?.pod,
    startTime: formatTime(Math.min(...containers.map(({ startedMs }) => startedMs))),
    containers: containers.map((container) => ({
      name: container.name,
      startTime: formatTime(container.startedMs),
      ...timed(container, stalls?.containers.get(container.id)),
      rootfs: { time: formatTime(container.atMs), usedBytes: container.writtenBytes },
    })),
    ...timed(sum(containers), stalls?.pods.get(first?.pod.uid ?? "")),
    "ephemeral-storage": {
      time: formatTime(first?.atMs ?? 0),
      usedBytes: containers.reduce((total, { writtenBytes }) => total + writtenBytes, 0),
    },
  };
}

function volumeStats(volumes: readonly VolumeUsage[]): object {
  const volume = volumes.map((usage) => {
    const { atMs, claim, podUid: _, ...amounts } = usage;
    const [namespace, name] = claim?.split("/") ?? [];
    return { time: formatTime(atMs), ...amounts, ...(claim === undefined ? {} : { pvcRef: { name, namespace } }) };
  });
  return volume.length === 0 ? {} : { volume };
}

/** A pod uses what its containers use. */
export function sum(usages: readonly Usage[]): Usage {
  const add = (of: (usage: Usage) => number): number => usages.reduce((total, usage) => total + of(usage), 0);
  const isMeasured = usages.every(({ nanoCores }) => nanoCores !== undefined);
  return {
    atMs: Math.max(0, ...usages.map(({ atMs }) => atMs)),
    cpuNanoseconds: add(({ cpuNanoseconds }) => cpuNanoseconds),
    nanoCores: isMeasured ? add(({ nanoCores = 0 }) => nanoCores) : undefined,
    workingSetBytes: add(({ workingSetBytes }) => workingSetBytes),
    rssBytes: add(({ rssBytes }) => rssBytes),
  };
}

function timed(usage: Usage, stalls: Stalls | undefined, memory: object = {}): object {
  const time = formatTime(usage.atMs);
  return {
    cpu: {
      time,
      ...(usage.nanoCores === undefined ? {} : { usageNanoCores: usage.nanoCores }),
      usageCoreNanoSeconds: usage.cpuNanoseconds,
      ...(stalls?.cpu && { psi: stalls.cpu }),
    },
    memory: {
      time,
      ...memory,
      workingSetBytes: usage.workingSetBytes,
      rssBytes: usage.rssBytes,
      ...(stalls?.memory && { psi: stalls.memory }),
    },
    ...(stalls?.io && { io: { time, psi: stalls.io } }),
  };
}

function space(
  { capacityBytes, availableBytes, inodes, inodesFree }: FilesystemUsage,
  usedBytes: number,
  atMs: number,
): object {
  const inodesUsed = inodes - inodesFree;
  return { time: formatTime(atMs), availableBytes, capacityBytes, usedBytes, inodes, inodesFree, inodesUsed };
}
