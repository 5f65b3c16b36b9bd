// A small entry point for CLI commands: a cluster's options, files and control socket client. Only the process that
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
