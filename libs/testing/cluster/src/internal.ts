// What the `keelson test-cluster` commands need beyond `keelson/testing`.
export { startTag } from "./contract.ts";
export { launchHost } from "./launch.ts";
export { historyFileOf } from "./test-cluster.ts";
