// How the `keelson` command starts a test cluster. It is no part of `keelson/testing`.
export { startTag } from "./contract.ts";
export { launchHost } from "./launch.ts";
export { historyFileOf } from "./test-cluster.ts";
