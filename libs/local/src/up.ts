// What everyday commands need of a cluster: its options, its files and the client of its control socket. Only the process that
// becomes the supervisor loads cluster.ts.
export {
  askControl,
  type ClusterReport,
  compileCache,
  ensureBundles,
  type Layout,
  layoutOf,
  logPlace,
  type MemberReport,
  type NodeReport,
  ownModulesFlag,
  type ProcessAction,
  processActions,
  type ProcessKind,
  type ProcessReport,
  type ProcessState,
  type Role,
  sourceEnding,
  stopLeftovers,
  usualDataDir,
} from "@keelson/supervisor";
export { clearCluster } from "./clear-cluster.ts";
export {
  parseStoreUp,
  parseUp,
  storeUpFlags,
  storeUpHelp,
  upFlags,
  upHelp,
  type ClusterOptions,
  type UpParse,
  type UpRequest,
} from "./options.ts";
