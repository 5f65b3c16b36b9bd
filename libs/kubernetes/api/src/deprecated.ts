// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `strategyOf`. */
export { strategyOf as pageOf } from "./strategies/strategies.ts";
/** @deprecated Use `defineStrategy`. */
export { defineStrategy as definePage } from "./strategies/strategy.ts";
/** @deprecated Use `AnyStrategy`. */
export type { AnyStrategy as AnyPage } from "./strategies/strategy.ts";
/** @deprecated Use `KindStrategy`. */
export type { KindStrategy as Page } from "./strategies/strategy.ts";
/** @deprecated Use `StrategySpec`. */
export type { StrategySpec as PageSpec } from "./strategies/strategy.ts";
