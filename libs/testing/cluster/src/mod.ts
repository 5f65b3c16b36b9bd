// `keelson/testing`: a throwaway cluster for a test suite. This side runs in the test runner.
export type { ClusterOptions, ResetResult } from "./contract.ts";
export type { SavedHistoryOptions, TestContext } from "./test-cluster.ts";
export { connectCluster, startCluster, TestCluster } from "./test-cluster.ts";
