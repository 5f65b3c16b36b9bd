// A small entry point for CLI commands: a cluster's options, files and control socket client. Only the process that
// becomes the supervisor loads cluster.ts.
export { clearCluster } from "./clear-cluster.ts";
export {
  parseStoreUp,
  parseUp,
  storeUpFlags,
  storeUpHelp,
  upFlags,
  upHelp,
  type UpParse,
  type UpRequest,
} from "./options.ts";
