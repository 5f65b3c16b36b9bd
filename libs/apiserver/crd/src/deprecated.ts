// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `customResourceDefinitionStrategy`. */
export { customResourceDefinitionStrategy as customResourceDefinitionPage } from "./definition/strategy.ts";
