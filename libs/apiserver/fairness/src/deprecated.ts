// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `RejectReason`. */
export type { RejectReason as Refusal } from "./dispatcher.ts";
