// Presets of the options that expose particular control plane bugs. The search for planted bugs uses them, and any seed
// may pick one at random. This file is loaded before a bug is planted, so it must import nothing of the product.
import type { ClusterOptions } from "./options.ts";

export type ClusterCorner = Partial<ClusterOptions>;

/** Streams between clients and API servers break all the time. */
export const broken: ClusterCorner = {
  clusterFaults: ["reset", "pair", "kill"],
  faultEveryMs: 400,
  fedByLog: false,
  busFaultEveryMs: 0,
  thinkMs: 150,
};
/** Servers and connections fail so often that responses are lost while views are stale. */
export const shredded: ClusterCorner = {
  ...broken,
  clusterFaults: ["reset", "kill"],
  faultEveryMs: 100,
  delayMs: 5,
  thinkMs: 60,
  users: 4,
  apiservers: 3,
};
/** Leaders lose their leases without noticing. */
export const deposed: ClusterCorner = {
  clusterFaults: ["pause-leader", "isolate", "kill-leader", "clock-jump"],
  faultEveryMs: 700,
  leaseMs: 800,
  renewMs: 720,
  retryMs: 200,
  thinkMs: 150,
};
/** An API server delays a leader's write until that leader is deposed, and then executes it. */
export const held: ClusterCorner = {
  ...deposed,
  clusterFaults: ["freeze-mid-write"],
  faultMs: [1_500, 3_000],
  faultEveryMs: 800,
  busFaultEveryMs: 0,
  thinkMs: 80,
};
/** A controller manager takes over before it has seen the pods that its predecessor created. */
export const succession: ClusterCorner = {
  clusterFaults: ["stale-successor"],
  faultMs: [1_000],
  faultEveryMs: 300,
  fedByLog: false,
  leaseMs: 800,
  renewMs: 720,
  retryMs: 200,
  thinkMs: 80,
};
/** API servers lag behind the store. */
export const stale: ClusterCorner = {
  clusterFaults: ["cut-from-store", "pause", "stall", "slow-host"],
  faultEveryMs: 400,
  busFaultEveryMs: 2_000,
  busChaos: 0.2,
  thinkMs: 150,
};
/** Responses from the store are lost, so callers never learn whether a request took effect. */
const lostAnswers: ClusterCorner = {
  clusterFaults: ["deaf-to-store", "cut-from-store"],
  faultEveryMs: 1_000,
  busFaultEveryMs: 0,
  busChaos: 0,
  apiservers: 3,
  thinkMs: 60,
};
/** Nodes come and go. */
export const nodes: ClusterCorner = {
  clusterFaults: ["node-cut", "kubelet-pause", "kubelet-kill", "node-power-loss"],
  faultEveryMs: 1_000,
  nodeGraceMs: 3_000,
  tolerationSeconds: 0,
  thinkMs: 150,
};

/** Faults that outlast the time that any call is given. */
export const long: ClusterCorner = {
  clusterFaults: ["cut-from-store", "deaf-to-store", "pair", "pause", "isolate", "node-cut"],
  faultMs: [12_000],
  faultEveryMs: 3_000,
  safetyMs: 25_000,
  thinkMs: 200,
};

/** The presets that any seed may pick. */
export const clusterCorners: readonly ClusterCorner[] = [
  broken,
  shredded,
  deposed,
  held,
  stale,
  lostAnswers,
  nodes,
  long,
];
