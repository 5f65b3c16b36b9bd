// A simulated node's resource usage: the sum of its containers' simulated usage. It has no disk.
import { parseQuantity, quantityValue } from "@keelson/api";
import type { Allocatable, ContainerUsage } from "@keelson/pods";
import type { NodeFigures } from "./usage-meter.ts";

const noSpace = { capacityBytes: 0, availableBytes: 0, inodes: 0, inodesFree: 0 };

export type SimulatedNodeFacts = {
  readonly name: string;
  readonly nowMs: number;
  readonly startedMs: number;
  readonly allocatable: Allocatable;
};

export function simulatedUsage(containers: readonly ContainerUsage[], facts: SimulatedNodeFacts): NodeFigures {
  const sum = (of: (container: ContainerUsage) => number): number =>
    containers.reduce((total, container) => total + of(container), 0);
  const workingSetBytes = sum((container) => container.workingSetBytes);
  const memory = parseQuantity(facts.allocatable["memory"] ?? "0");
  const memoryBytes = memory === undefined ? 0 : Number(quantityValue(memory));
  return {
    name: facts.name,
    atMs: facts.nowMs,
    startedMs: facts.startedMs,
    cpuNanoseconds: sum((container) => container.cpuNanoseconds),
    nanoCores: sum((container) => container.nanoCores ?? 0),
    workingSetBytes,
    rssBytes: sum((container) => container.rssBytes),
    availableBytes: Math.max(0, memoryBytes - workingSetBytes),
    disk: noSpace,
    images: { ...noSpace, usedBytes: 0 },
  };
}
