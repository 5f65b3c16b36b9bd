// What the commands of every day need of a cluster: its options, where its files are, and the way to its supervisor. Whoever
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
