// How each component of a cluster is started, given its paths and addresses.
export { containerdConfig, mirrorConfig } from "./containerd/containerd-config.ts";
export { cniFolder, nodePrograms, whyNoContainers } from "./containerd/containers-possible.ts";
export { mayProtectFromOom } from "./containerd/oom-score.ts";
export { natsConfig, natsEnvironment, type NatsTlsFiles } from "./nats/config.ts";
export { findNatsServer } from "./nats/find-server.ts";
export { type NatsUserClass, natsUserClasses } from "./nats/permissions.ts";
export { reloadNatsServers, tellNatsServers } from "./nats/tell-servers.ts";
export { environment, ownProcess, type ProcessHome, render } from "./own-process.ts";
export { type MissingProgram, missingNodePrograms } from "./containerd/containers-possible.ts";
export { type Distribution, hostDistribution, installAdvice } from "./host/distribution.ts";
export {
  bridgeForwardRules,
  ensureForwarding,
  type IptablesListing,
  keepForwarding,
  listIptables,
  podForwardChain,
  podForwardRules,
  removeForwarding,
} from "./host/forward-rules.ts";
