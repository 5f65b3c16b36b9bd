// The options that a seed generates for the ledger. Each seed has few workloads and a subset of the faults, which keeps
// it cheap, and lets its writers meet on the same objects while a write is in doubt.
import { createPrng } from "@keelson/base";
import { type WorkloadName, workloadNames } from "@keelson/operator-chaos";
import { type ClusterOptions, generateClusterOptions } from "../cluster/options.ts";

/** These strike one write on its way to the store: see message-faults.ts. */
export const storeCallFaults = [
  "lost-request",
  "lost-response",
  "late-request",
  "slow-request",
  "paused-caller",
] as const;
/** These strike one write on its way to an API server. */
export const apiCallFaults = ["lost-api-request", "lost-api-response"] as const;
/** These strike a process, just after a write was sent: see process-faults.ts. */
export const processFaults = [
  "kill-leader",
  "kill-member",
  "pause-leader",
  "pause-member",
  "power-loss",
  "isolate-member",
  "kill-apiserver",
  "pause-apiserver",
] as const;
export const ledgerFaults = [...storeCallFaults, ...apiCallFaults, ...processFaults] as const;
export type LedgerFault = (typeof ledgerFaults)[number];

export type LedgerSimOptions = {
  readonly seed: number;
  readonly workloads: readonly WorkloadName[];
  readonly faults: readonly LedgerFault[];
  /** These members answer the Sessions service with UNIMPLEMENTED, as etcd does. */
  readonly withoutSessions: readonly string[];
  /** The share of writes that a fault strikes on their way. */
  readonly faultShare: number;
  /** The mean time between two faults of processes. */
  readonly faultEveryMs: number;
  /** Faults last up to this long. */
  readonly faultMs: number;
  readonly thinkMs: number;
  readonly delayMs: number;
  readonly snapshotCount: number;
  /** The faults end after this many API writes, or after this time. */
  readonly writes: number;
  readonly safetyMs: number;
};

export function generateLedgerOptions(seed: number): LedgerSimOptions {
  const prng = createPrng(`ledger-options-${seed}`);
  // Seeds in a row take the workloads in turn, so that a few of them cover all.
  const workloads = new Set(workloadNames.filter((_, i) => i === seed % workloadNames.length));
  if (workloads.has("swap")) workloads.add("counter");
  else if (prng.chance(0.25)) workloads.add(prng.pick(workloadNames));
  const share = prng.pick([0.15, 0.3, 0.6]);
  const surely = prng.pick<LedgerFault>(prng.chance(0.5) ? ["lost-request", "lost-response"] : ledgerFaults);
  // The quota controller releases usage only after seconds.
  const thinkMs = workloads.has("quota") ? 250 : prng.pick([5, 20, 60]);
  return {
    seed,
    workloads: [...workloads],
    faults: ledgerFaults.filter((fault) => prng.chance(share) || fault === surely),
    withoutSessions: prng.chance(0.65) ? [] : prng.pick([["s1", "s2", "s3"], ["s3"]]),
    faultShare: prng.pick([0.05, 0.15, 0.3]),
    faultEveryMs: prng.pick([200, 600, 1_500]),
    faultMs: thinkMs * prng.pick([5, 30, 30]),
    thinkMs,
    delayMs: prng.pick([0.2, 1, 3]),
    snapshotCount: prng.pick([150, 10_000, 10_000]),
    writes: 80,
    safetyMs: 10_000,
  };
}

/** The options of the members and hosts, which this world shares with that of the whole cluster. */
export function hostOptionsOf({ seed, snapshotCount }: LedgerSimOptions): ClusterOptions {
  const timing = { heartbeatMs: 100, electionMs: 500, syncMs: 1 };
  return { ...generateClusterOptions(seed), ...timing, members: 3, snapshotCount, catchupEntries: 5 };
}
