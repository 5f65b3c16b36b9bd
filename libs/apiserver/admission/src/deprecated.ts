// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `Reinvocation`. */
export { Reinvocation as Rounds } from "./webhooks/reinvocation.ts";
