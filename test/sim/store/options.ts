// The options that a seed generates: cluster size, thresholds, load, and the kinds and rates of faults. Each seed gets
// a random subset of the faults (swarm testing), because some bugs show only when nothing else goes wrong.
import { createPrng, type Prng } from "@keelson/base";
import { corners } from "./corners.ts";

/** Permanent damage or faulty writes, which the members repair by themselves. */
export const damageKinds = ["file-damage", "lost-write", "misdirected-write", "data-lost"] as const;
export const membershipKinds = ["add-member", "remove-member"] as const;

export const faultKinds = [
  "kill",
  "power-loss",
  "pause",
  "stall",
  "graceful-stop",
  "isolate",
  "one-way",
  "bridge",
  "reset",
  "slow-host",
  "slow-disk",
  "stalled-disk",
  "fsync-error",
  "disk-full",
  "clock-jump",
  "move-leader",
  "all-power-loss",
  "crash-loop",
  "long-pause",
  ...damageKinds,
  ...membershipKinds,
] as const;
export type FaultKind = (typeof faultKinds)[number];

export type SimOptions = {
  readonly seed: number;
  readonly members: 1 | 3 | 5;
  /** Machines without a member at first. */
  readonly spares: number;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly snapshotCount: number;
  readonly catchupEntries: number;
  readonly walSegmentBytes: number;
  readonly keys: number;
  /** Share of values that fill several sectors of a disk. */
  readonly bigShare: number;
  /** Live data beyond which writes are refused; 0: no limit. */
  readonly quotaBytes: number;
  /** Users, roles and tokens. */
  readonly auth: boolean;
  readonly clients: number;
  readonly watchers: number;
  /** The fraction of watchers that read slowly, and their flow control window. */
  readonly slowShare: number;
  readonly windowBytes: number;
  readonly leases: number;
  readonly followers: number;
  /** Mean pause of a client between two operations. */
  readonly thinkMs: number;
  readonly requestTimeoutMs: number;
  readonly compactEveryMs: number;
  readonly safetyMs: number;
  readonly faults: readonly FaultKind[];
  /** Mean time between two faults. */
  readonly faultEveryMs: number;
  readonly delayMs: number;
  readonly spikeShare: number;
  readonly lossShare: number;
  readonly duplicateShare: number;
  readonly reorderShare: number;
  readonly syncMs: number;
  /** Machines return from a power loss with new addresses. Never generated; a test sets it. */
  readonly moves?: boolean;
  /** One more machine, far from the others, is a replica. Clients use it like any member. */
  readonly hasReplica?: boolean;
  /** Members keep an archive, with or without a size limit that the run exceeds. */
  readonly archive?: "whole" | "small";
  /** The rows of a step, so that ordinary requests take several, with pauses in which faults strike. */
  readonly stepRows?: number;
  /** The first entry that pauses does so until the faults end, and no renewal may wait for it. Only a corner sets it. */
  readonly holdsEntry?: boolean;
  /** Members return with an outdated store ID, as older data can have. Only a corner sets it. */
  readonly rollsBack?: boolean;
  /** Files are damaged about once a second, beside the other faults, and faults strike during repairs. */
  readonly damagesFiles?: boolean;
  /** The kinds of file that are damaged (file-damage.ts). By default all. */
  readonly damagedFiles?: readonly string[];
  /** Damage may hit so many members that no repair is possible. */
  readonly damagesBeyondRepair?: boolean;
  /** The fraction of bus messages that are lost, duplicated or delayed. */
  readonly busChaos: number;
  /** Members fall behind in turn, and their snapshot transfers are cut. Only a corner sets it. */
  readonly cutsTransfers?: boolean;
  /** A minority that stays broken in the liveness phase. */
  readonly leaveMinorityDown: boolean;
  /** How long a blocked connection stays open. */
  readonly keepaliveMs: number;
};

export function generateOptions(seed: number): SimOptions {
  const prng = createPrng(`options-${seed}`);
  const calm = prng.chance(0.05);
  const heartbeatMs = prng.pick([25, 50, 50, 100]);
  const some = (p: number, max: number): number => (!calm && prng.chance(p) ? prng.float() * max : 0);
  const members = prng.pick([1, 3, 3, 3, 3, 3, 3, 5] as const);
  const leaveMinorityDown = prng.chance(0.2);
  const options: SimOptions = {
    seed,
    members,
    spares: members === 1 ? 0 : prng.below(2),
    heartbeatMs,
    electionMs: heartbeatMs * prng.pick([5, 6, 10]),
    snapshotCount: prng.pick([10, 30, 50, 100, 1_000]),
    catchupEntries: prng.pick([1, 5, 20, 50]),
    walSegmentBytes: prng.pick([8, 16, 64]) * 1024,
    keys: 3 + prng.below(15),
    bigShare: prng.pick([0, 0.05, 0.05, 0.3]),
    quotaBytes: prng.pick([0, 0, 0, 0, 6_000]),
    auth: prng.chance(0.2),
    clients: 2 + prng.below(7),
    watchers: 1 + prng.below(5),
    slowShare: prng.pick([0, 0.2, 0.8]),
    windowBytes: prng.pick([1_024, 4_096, 65_536]),
    leases: prng.below(5),
    followers: prng.pick([0, 1, 2]),
    thinkMs: prng.pick([5, 20, 20, 60]),
    requestTimeoutMs: prng.pick([200, 1_000, 3_000]),
    compactEveryMs: prng.pick([0, 50, 200, 1_000]),
    safetyMs: prng.pick([4_000, 8_000, 8_000, 12_000]),
    faults: calm ? [] : subset(prng, faultKinds),
    faultEveryMs: prng.pick([150, 400, 1_000, 2_500]),
    delayMs: prng.pick([0.2, 1, 1, 5, 20]),
    spikeShare: some(0.3, 0.05),
    lossShare: some(0.3, 0.2),
    duplicateShare: some(0.3, 0.1),
    reorderShare: some(0.3, 0.2),
    syncMs: prng.pick([0.2, 1, 1, 5, 15]),
    busChaos: some(0.6, 0.3),
    leaveMinorityDown,
    keepaliveMs: !leaveMinorityDown && prng.chance(0.3) ? 60_000 : 3_000,
  };
  return prng.chance(0.3) ? { ...options, ...prng.pick(corners) } : options;
}

/** Which seeds run the archive. It draws no random number, and spares the low seeds, which find the planted bugs. */
export function archiveOf(seed: number): Pick<SimOptions, "archive"> {
  if (seed < 1_000 || seed % 11 !== 0) return {};
  return { archive: seed % 3 === 0 ? "small" : "whole" };
}

/** Which seeds take tiny steps. Like `archiveOf`, it draws no random number and spares the low seeds. */
export function stepsOf(seed: number): Pick<SimOptions, "stepRows"> {
  return seed < 1_000 || seed % 4 !== 1 ? {} : { stepRows: seed % 8 === 1 ? 1 : 3 };
}

/** Which seeds keep damaging files, and which go beyond repair. Like `archiveOf`, it draws no random number and spares the low seeds. */
export function damageOf(seed: number): Pick<SimOptions, "damagesFiles" | "damagesBeyondRepair"> {
  if (seed < 1_000) return {};
  return { ...(seed % 3 === 0 && { damagesFiles: true }), ...(seed % 10 === 2 && { damagesBeyondRepair: true }) };
}

/** Which seeds have a replica. Like `archiveOf`, it draws no random number and spares the low seeds. */
export function replicaOf(seed: number): Pick<SimOptions, "hasReplica"> {
  return seed < 1_000 || seed % 7 !== 3 ? {} : { hasReplica: true };
}

/**
 * Which seeds keep adding and removing members, beside one other kind of fault. In other seeds, the operator seldom has a
 * spare machine or a fourth healthy voter. Like `archiveOf`, it changes no other seed and spares the low ones.
 */
export function membershipOf(seed: number): Partial<SimOptions> {
  if (seed < 1_000 || seed % 13 !== 3) return {};
  const prng = createPrng(`membership-${seed}`);
  const faults = [...membershipKinds, prng.pick(faultKinds)];
  return { members: prng.pick([3, 5] as const), spares: 1, faults, faultEveryMs: 400 };
}

function subset<T>(prng: Prng, all: readonly T[]): T[] {
  const share = prng.pick([0.15, 0.3, 0.6]);
  const chosen = all.filter(() => prng.chance(share));
  return chosen.length > 0 ? chosen : [prng.pick(all)];
}
