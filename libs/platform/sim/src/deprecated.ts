// Deprecated aliases of renamed exports.
export { withoutHostTimeAndRandomness as withoutHostTimeAndChance } from "./sentinel.ts";
export type { BusConditions as BusWeather } from "./sim-bus.ts";
export type { DiskConditions as DiskWeather } from "./sim-disk.ts";
export type { LinkConditions as LinkWeather } from "./sim-network.ts";
