// The worlds of `npm run sim`: the store alone, the whole cluster, the ledger, failover, and recoveries. Each is loaded on demand.
import type { LogLevel } from "@keelson/ports";
import { missingDimensions } from "./dimensions.ts";
import type { WorldResult } from "./run-world.ts";

/** How one seed is run. */
export type SeedHow = {
  /** Overrides the options that the seed would generate, e.g. `{"members":3}`. */
  readonly narrowed: object;
  /** Receives the run's log, line by line. */
  readonly tell?: (line: string) => void;
  /** Not for the store alone: include the services' logs at this level or above. */
  readonly logLevel?: LogLevel | undefined;
  /** Not for the store alone: include every change of the objects whose keys contain this. */
  readonly historyOf?: string | undefined;
};

export type SimWorld = {
  readonly run: (seed: number, how: SeedHow) => Promise<WorldResult<object>>;
  /** What a large batch ought to have produced and did not. */
  readonly missing: (counts: ReadonlyMap<string, number>) => readonly string[];
};

const loaders = {
  store: async (): Promise<SimWorld> => {
    const { runSeed } = await import("./store/run-seed.ts");
    return {
      run: (seed, { narrowed, ...how }) =>
        runSeed(seed, { ...how, change: (options) => ({ ...options, ...narrowed }) }),
      missing: (counts) => missingDimensions("store", counts),
    };
  },
  damage: async (): Promise<SimWorld> => {
    const { runSeed } = await import("./store/run-seed.ts");
    const { constantDamage } = await import("./store/corners.ts");
    const { damageDimensions } = await import("./store/damage.ts");
    return {
      run: (seed, { narrowed, ...how }) =>
        runSeed(seed, { ...how, change: (options) => ({ ...options, ...constantDamage, ...narrowed }) }),
      missing: (counts) => damageDimensions.filter((name) => !counts.has(name)),
    };
  },
  cluster: async (): Promise<SimWorld> => {
    const { runClusterSeed } = await import("./cluster/run-cluster-seed.ts");
    return {
      run: (seed, { narrowed, ...how }) =>
        runClusterSeed(seed, { ...how, change: (options) => ({ ...options, ...narrowed }) }),
      missing: (counts) => missingDimensions("cluster", counts),
    };
  },
  ledger: async (): Promise<SimWorld> => {
    const { ledgerDimensions, runLedgerSeed } = await import("./ledger/run-ledger-seed.ts");
    return { run: runLedgerSeed, missing: (counts) => ledgerDimensions.filter((name) => !counts.has(name)) };
  },
  failover: async (): Promise<SimWorld> => {
    const { failoverDimensions, runFailoverSeed } = await import("./failover/run-failover-seed.ts");
    return { run: runFailoverSeed, missing: (counts) => failoverDimensions.filter((name) => !counts.has(name)) };
  },
  recoveries: async (): Promise<SimWorld> => {
    const { recoveryDimensions, runRecoverySeed } = await import("./recoveries/run-recovery-seed.ts");
    return { run: runRecoverySeed, missing: (counts) => recoveryDimensions.filter((name) => !counts.has(name)) };
  },
} as const;

export type WorldName = keyof typeof loaders;

/** Throws when there is no such world. */
export function loadWorld(name: string): Promise<SimWorld> {
  if (!Object.hasOwn(loaders, name)) throw new Error(`there is no world "${name}": ${Object.keys(loaders).join(", ")}`);
  return loaders[name as WorldName]();
}

export function describeOptions(options: object): string {
  const words = Object.entries(options).map(([name, value]) => `${name}=${wordOf(value)}`);
  return words.join(" ");
}

function wordOf(value: unknown): string {
  if (Array.isArray(value)) return value.join("+") || "none";
  if (typeof value === "number") return String(+value.toFixed(3));
  return typeof value === "string" ? value : JSON.stringify(value);
}
