// Scores by the share of a node's resources that would be requested: NodeResourcesFit with its three strategies, and
// NodeResourcesBalancedAllocation, which prefers nodes whose resources the pod would leave more evenly used.
import type { Node } from "@keelson/api";
import type { Amounts } from "../cluster/amounts.ts";
import type { NodeView } from "../cluster/node-state.ts";
import type { DeviceSupply, PodNeeds } from "../cluster/pod-info.ts";
import type { ScorePlugin } from "../framework.ts";
import { nodeScoreMax } from "../limits.ts";

export type WeightedResource = { readonly name: string; readonly weight: number };
/** Utilization in percent, and its score from 0 to 10. */
export type ShapePoint = { readonly utilization: number; readonly score: number };

export type ScoringStrategy = {
  readonly type: "LeastAllocated" | "MostAllocated" | "RequestedToCapacityRatio";
  readonly resources: readonly WeightedResource[];
  /** For RequestedToCapacityRatio, in order of utilization. */
  readonly shape: readonly ShapePoint[];
};

export const defaultResources: readonly WeightedResource[] = [
  { name: "cpu", weight: 1 },
  { name: "memory", weight: 1 },
];

export function resourcesFitScore({ type, resources, shape }: ScoringStrategy): ScorePlugin {
  const isShaped = type === "RequestedToCapacityRatio";
  const scoreOf = (used: number, allocatable: number): number => {
    const bounded = Math.min(used, allocatable);
    const percent = Math.floor(((type === "LeastAllocated" ? allocatable - bounded : bounded) * 100) / allocatable);
    return isShaped ? interpolate(shape, percent) : percent;
  };
  return {
    name: "NodeResourcesFit",
    weight: 1,
    scale: "as-is",
    ofNode: ({ weight: request, deviceResources }) => {
      const counted = countedResources(resources, request, deviceResources);
      return (node) => {
        let [sum, weights] = [0, 0];
        for (const resource of counted) {
          const { name, weight, wanted } = resource;
          const devices = devicesOn(node, resource);
          const allocatable = devices?.allocatable ?? amountOf(node.allocatable, name);
          if (allocatable === 0) continue;
          const score = scoreOf((devices?.used ?? amountOf(node.weighed, name)) + wanted, allocatable);
          if (isShaped && score === 0) continue;
          sum += score * weight;
          weights += weight;
        }
        if (weights === 0) return 0;
        return isShaped ? Math.round(sum / weights) : Math.floor(sum / weights);
      };
    },
  };
}

/** The piecewise linear function through the points, scaled to node scores. */
function interpolate(shape: readonly ShapePoint[], utilization: number): number {
  const scale = nodeScoreMax / 10;
  const index = shape.findIndex((point) => utilization <= point.utilization);
  const [from, to] = [shape[index - 1], shape.at(index) as ShapePoint];
  if (from === undefined) return to.score * scale;
  const rise = (to.score - from.score) * scale * (utilization - from.utilization);
  return from.score * scale + Math.trunc(rise / (to.utilization - from.utilization));
}

export function balancedAllocation(resources: readonly WeightedResource[]): ScorePlugin {
  return {
    name: "NodeResourcesBalancedAllocation",
    weight: 1,
    scale: "as-is",
    ofNode: ({ request, deviceResources }) => {
      const counted = countedResources(resources, request, deviceResources);
      // Pods without requests leave every balance as it is.
      return counted.every(({ wanted }) => wanted === 0) ? undefined : (node) => balanceChange(node, counted);
    },
  };
}

/** 75 if the pod leaves the node's balance as it is, up to 100 if it improves it, and down to 50 if it worsens it. */
function balanceChange(node: NodeView, counted: readonly CountedResource[]): number {
  const before: number[] = [];
  const after: number[] = [];
  for (const resource of counted) {
    const devices = devicesOn(node, resource);
    const allocatable = devices?.allocatable ?? amountOf(node.allocatable, resource.name);
    if (allocatable === 0) continue;
    const used = devices?.used ?? amountOf(node.requested, resource.name);
    before.push(Math.min(1, used / allocatable));
    after.push(Math.min(1, (used + resource.wanted) / allocatable));
  }
  const half = nodeScoreMax / 2;
  return half + Math.floor((half + balance(after) - balance(before)) / 2);
}

function balance(shares: readonly number[]): number {
  return Math.floor((1 - standardDeviation(shares)) * nodeScoreMax);
}

function standardDeviation(values: readonly number[]): number {
  if (values.length < 2) return 0;
  if (values.length === 2) return Math.abs((values[0] as number) - (values[1] as number)) / 2;
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
}

type CountedResource = WeightedResource & {
  readonly wanted: number;
  /** Set if a DeviceClass provides the resource. */
  readonly supplyOn: ((node: Node) => DeviceSupply) | undefined;
};

/** The devices that stand for the resource, unless the node advertises it. */
function devicesOn(node: NodeView, { name, supplyOn }: CountedResource): DeviceSupply | undefined {
  return supplyOn === undefined || amountOf(node.allocatable, name) > 0 ? undefined : supplyOn(node.node);
}

/** An extended resource counts only for pods that request it. */
function countedResources(
  resources: readonly WeightedResource[],
  request: Amounts,
  deviceResources: PodNeeds["deviceResources"],
): readonly CountedResource[] {
  return resources
    .map(({ name, weight }) => ({
      name,
      weight,
      wanted: amountOf(request, name),
      supplyOn: deviceResources?.get(name),
    }))
    .filter(({ name, wanted }) => wanted > 0 || name === "cpu" || name === "memory" || name === "ephemeral-storage");
}

function amountOf(amounts: Amounts, name: string): number {
  if (name === "cpu") return amounts.cpuMilli;
  if (name === "memory") return amounts.memory;
  return name === "ephemeral-storage" ? amounts.ephemeralStorage : (amounts.scalars.get(name) ?? 0);
}
