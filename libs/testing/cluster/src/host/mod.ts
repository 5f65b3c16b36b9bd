// The process that holds a test cluster's API server and controllers.
export { runCluster } from "./cluster.ts";
