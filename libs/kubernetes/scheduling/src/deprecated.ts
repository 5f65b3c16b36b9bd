// Deprecated aliases and exports that Keelson no longer uses, kept for programs written against earlier releases.
import type { ClusterEvent } from "./framework.ts";

/** @deprecated Use `QueueingHints`. */
export type { QueueingHints as HelpTable } from "./queue/scheduling-queue.ts";

/** @deprecated No longer used. */
export const everyClusterEvent: readonly ClusterEvent[] = [
  "node-added",
  "node-changed",
  "pod-removed",
  "pod-placed",
  "volume-changed",
  "device-changed",
  "pod-changed",
];
