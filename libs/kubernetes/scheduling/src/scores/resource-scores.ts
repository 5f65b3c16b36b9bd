// Scores by the share of a node's resources that would be requested: NodeResourcesFit with its three strategies, and
// NodeResourcesBalancedAllocation, which prefers nodes whose resources are used evenly.
import type { Amounts } from "../cluster/amounts.ts";
import type { NodeView } from "../cluster/node-state.ts";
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
    ofNode: ({ weight: request }) => {
      const counted = countedResources(resources, request);
      return (node) => {
        let [sum, weights] = [0, 0];
        for (const { name, weight, wanted } of counted) {
          const allocatable = amountOf(node.allocatable, name);
          if (allocatable === 0) continue;
          const score = scoreOf(amountOf(node.weighed, name) + wanted, allocatable);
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
    ofNode: ({ request }) => {
      const counted = countedResources(resources, request);
      // Pods without requests leave the balance as it is, so they would all go to the most balanced node.
      return counted.every(({ wanted }) => wanted === 0) ? undefined : (node) => balance(node, counted);
    },
  };
}

function balance(node: NodeView, counted: readonly CountedResource[]): number {
  const shares: number[] = [];
  for (const { name, wanted } of counted) {
    const allocatable = amountOf(node.allocatable, name);
    if (allocatable > 0) shares.push(Math.min(1, (amountOf(node.requested, name) + wanted) / allocatable));
  }
  return Math.floor((1 - standardDeviation(shares)) * nodeScoreMax);
}

function standardDeviation(values: readonly number[]): number {
  if (values.length < 2) return 0;
  if (values.length === 2) return Math.abs((values[0] as number) - (values[1] as number)) / 2;
  const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
  return Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length);
}

type CountedResource = WeightedResource & { readonly wanted: number };

/** An extended resource counts only for pods that request it. */
function countedResources(resources: readonly WeightedResource[], request: Amounts): readonly CountedResource[] {
  return resources
    .map(({ name, weight }) => ({ name, weight, wanted: amountOf(request, name) }))
    .filter(({ name, wanted }) => wanted > 0 || name === "cpu" || name === "memory" || name === "ephemeral-storage");
}

function amountOf(amounts: Amounts, name: string): number {
  if (name === "cpu") return amounts.cpuMilli;
  if (name === "memory") return amounts.memory;
  return name === "ephemeral-storage" ? amounts.ephemeralStorage : (amounts.scalars.get(name) ?? 0);
}
