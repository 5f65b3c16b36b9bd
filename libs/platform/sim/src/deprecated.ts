// Deprecated aliases of renamed exports.
export { withoutHostTimeAndRandomness as withoutHostTimeAndChance } from "./sentinel.ts";
export type { BusConditions as BusWeather } from "./sim-bus.ts";
export type { DiskConditions as DiskWeather } from "./sim-disk.ts";
export type { LinkConditions as LinkWeather } from "./sim-network.ts";

/** @deprecated Import it from `@keelson/control/memory-api`. It knows Kubernetes' rules, which this package does not. */
export { createMemoryApi, type MemoryApi } from "@keelson/control/memory-api";
