// Starts, watches and stops the processes of a machine or of a local cluster.
export { type Backend, type Relayed, serveFront } from "./balancer.ts";
export { ensureBundles } from "./bundles/make.ts";
export { askControl, type NodeControl, serveControl } from "./control.ts";
export { type Layout, layoutOf } from "./data-layout.ts";
export { Deadline } from "./deadline.ts";
export {
  compileCache,
  machineDataDir,
  machineSettings,
  ownModulesFlag,
  userCacheFolder,
  usualDataDir,
} from "./installation.ts";
export { isAlive, ownerVariable, stopLeftovers } from "./leftovers.ts";
export { logPlace } from "./logs/process-output.ts";
export { mainOf, sourceEnding } from "./own-modules/bundles.ts";
export { accepts, portIsFree } from "./probes.ts";
export type { ProcessKind, ProcessSpec, ProcessState } from "./process-spec.ts";
export { findProgram } from "./program-path.ts";
export { type ClusterReport, type NodeReport, type ProcessReport, reportOf } from "./report.ts";
export { createSupervisor, type ProcessAction, processActions, startingPids, type Supervisor } from "./supervisor.ts";
