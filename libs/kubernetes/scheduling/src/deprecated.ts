// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `QueueingHints`. */
export type { QueueingHints as HelpTable } from "./queue/scheduling-queue.ts";
