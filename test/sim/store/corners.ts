// Presets of the options that expose particular bugs. The search for planted bugs uses them, and any seed may pick one
// at random.
import type { SimOptions } from "./options.ts";

export type Corner = Partial<SimOptions>;

const three = {
  members: 3,
  clients: 4,
  watchers: 1,
  slowShare: 0.2,
  leases: 0,
  followers: 0,
  keys: 6,
  thinkMs: 20,
  delayMs: 1,
  syncMs: 1,
  safetyMs: 4_000,
  leaveMinorityDown: false,
  spares: 0,
  auth: false,
  quotaBytes: 0,
} as const;
/** Crashes in the middle of elections. */
export const elections: Corner = {
  ...three,
  heartbeatMs: 25,
  electionMs: 150,
  faults: ["kill", "power-loss", "isolate", "one-way", "move-leader"],
  faultEveryMs: 100,
  delayMs: 5,
  syncMs: 5,
};
/** Members that lose what they did not write. */
export const crashes: Corner = {
  ...three,
  faults: ["power-loss", "all-power-loss", "kill"],
  faultEveryMs: 400,
};
/** Leaders that are partitioned or paused without noticing. */
export const deposed: Corner = {
  ...three,
  heartbeatMs: 25,
  electionMs: 150,
  clients: 8,
  thinkMs: 20,
  requestTimeoutMs: 1_000,
  faults: ["pause", "stall", "isolate"],
  faultEveryMs: 400,
};
/** Frames that are lost, duplicated and reordered while leaders change. */
export const disorder: Corner = {
  ...three,
  faults: ["isolate", "one-way", "bridge", "reset", "stall", "move-leader"],
  faultEveryMs: 400,
  lossShare: 0.1,
  duplicateShare: 0.1,
  reorderShare: 0.3,
};
/** Snapshots race with watches and compactions. */
export const snapshots: Corner = {
  ...three,
  watchers: 5,
  snapshotCount: 10,
  catchupEntries: 1,
  faults: ["isolate", "bridge", "kill", "move-leader"],
  faultEveryMs: 400,
};

/** Writes that crashes cut short, and members that crash again before they have written much. */
export const torn: Corner = {
  ...three,
  clients: 6,
  thinkMs: 5,
  bigShare: 0.5,
  syncMs: 5,
  walSegmentBytes: 65_536,
  faults: ["crash-loop", "power-loss", "all-power-loss"],
  faultEveryMs: 400,
};
/** Watchers whose streams are full most of the time. */
export const slowReaders: Corner = {
  ...three,
  watchers: 5,
  slowShare: 0.8,
  windowBytes: 1_024,
  bigShare: 0.3,
  thinkMs: 5,
  faults: ["reset", "kill"],
  faultEveryMs: 1_000,
};
/** Leases that are renewed at the last moment, or too late. */
export const leases: Corner = {
  ...three,
  leases: 8,
  delayMs: 20,
  syncMs: 15,
  safetyMs: 12_000,
  faults: ["clock-jump", "move-leader", "stall"],
  faultEveryMs: 400,
};

/** Leaders are lost during an entry that takes seconds. The network is sound, so a renewal has no reason to wait. */
export const longEntry: Corner = {
  ...three,
  stepRows: 1,
  holdsEntry: true,
  snapshotCount: 10_000,
  heartbeatMs: 25,
  electionMs: 150,
  lossShare: 0,
  spikeShare: 0,
  reorderShare: 0,
  safetyMs: 6_000,
  faults: ["power-loss"],
  faultEveryMs: 1_500,
};
/** Large revisions are compacted at once, while watchers read them and members restart. */
export const largeRevisions: Corner = {
  ...slowReaders,
  stepRows: 1,
  keys: 15,
  thinkMs: 20,
  compactEveryMs: 50,
  snapshotCount: 10_000,
};
/** Members miss the store's ID in an earlier release. */
export const rollbacks: Corner = {
  ...three,
  rollsBack: true,
  snapshotCount: 10_000,
  faults: ["kill"],
  faultEveryMs: 1_000,
};

/** Power losses tear the files of data/log, while compactions have them rewritten. */
export const tornFiles: Corner = { ...crashes, compactEveryMs: 200, snapshotCount: 100, faultEveryMs: 600 };
/** Files are damaged while clients and watchers read them, and nothing else goes wrong. */
export const damagedFiles: Corner = {
  ...three,
  damagesFiles: true,
  bigShare: 0.5,
  keys: 15,
  snapshotCount: 10,
  compactEveryMs: 0,
  faults: [],
};

/** `--world damage`: files are damaged beside the seed's own faults. Its load is light, so that a seed is quick. */
export const constantDamage: Corner = { damagesFiles: true, thinkMs: 50, clients: 4, watchers: 2, followers: 0 };

/** The presets that any seed may pick. */
export const corners: readonly Corner[] = [elections, crashes, deposed, disorder, snapshots, torn, slowReaders, leases];
