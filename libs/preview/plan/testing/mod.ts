// For tests of plans: a cluster in memory, and manifests for it.
export * from "./manifests.ts";
export * from "./memory-cluster.ts";
export * from "./edits.ts";
export * from "./responses.ts";
