// The options of one run of the failover world: the cluster's shape, its latencies, and a subset of the faults.
import { createPrng } from "@keelson/base";

/** After these, every pod must still be the one that ran before. */
export const harmlessFaults = [
  "slow-store",
  "store-outage",
  "kubelet-restart",
  "kubelet-crash",
  "kubelet-stall",
  "controller-stall",
  "wall-clock-jump",
  "blip",
  "paused-control-planes",
] as const;

/** These leave a machine running that the others may take for lost. */
const cuts = ["partition", "creeping-partition", "one-way-cut", "link-cut", "flapping"] as const;

export const faultKinds = [
  ...harmlessFaults,
  ...cuts,
  "power-cut",
  "frozen-kubelet",
  "frozen-witness",
  "paused-machine",
  "suspended-machine",
  "lost-quorum",
  "rollback",
] as const;

export type FaultKind = (typeof faultKinds)[number];

export type FailoverOptions = {
  /** `harmless` must replace no pod. `single` has one lasting loss, and its pods must serve elsewhere in time. */
  readonly plot: "harmless" | "single" | "mixed";
  readonly controlPlanes: number;
  readonly workers: number;
  /** Workers that run release 0.8 from the start. */
  readonly oldWorkers: number;
  readonly faults: readonly FaultKind[];
  /** The mean time between two faults. */
  readonly faultEveryMs: number;
  readonly safetyMs: number;
  /** The longest usual delay of a message, or of a step on a machine. */
  readonly latencyMs: number;
  /** By how much a machine's monotonic clock may run fast or slow. */
  readonly drift: number;
  /** The kernels pass all traffic. That must be found. */
  readonly withoutFence: boolean;
};

export function generateFailoverOptions(seed: number): FailoverOptions {
  const prng = createPrng(`failover-options-${seed}`);
  const plot = seed % 8 === 0 ? "harmless" : seed % 8 === 4 ? "single" : "mixed";
  const controlPlanes = plot === "mixed" && prng.chance(0.2) ? 1 : 3;
  const workers = controlPlanes === 1 ? 1 + prng.below(3) : prng.pick([0, 0, 1, 2, 3]);
  const kinds: readonly FaultKind[] = plot === "harmless" ? harmlessFaults : faultKinds;
  // With many kinds of faults at once, the store rarely has the quorum for a fence.
  const share = prng.pick([0, 0.1, 0.3]);
  return {
    plot,
    controlPlanes,
    workers,
    oldWorkers: plot === "mixed" && workers > 0 && prng.chance(0.2) ? 1 : 0,
    faults: [
      ...new Set([
        prng.pick(plot === "harmless" ? kinds : cuts),
        prng.pick(kinds),
        ...kinds.filter(() => prng.chance(share)),
      ]),
    ],
    faultEveryMs: prng.pick([2_000, 4_000, 8_000]),
    safetyMs: 45_000,
    latencyMs: plot === "mixed" ? prng.pick([2, 20, 150]) : 20,
    drift: prng.pick([0, 0.02]),
    withoutFence: false,
  };
}
