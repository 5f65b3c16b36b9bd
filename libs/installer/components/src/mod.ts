// One specification per component: how it is started, given its paths and addresses.
export { apiserverSpec } from "./apiserver.ts";
export { cloudControllerManagerSpec } from "./cloud-controller-manager.ts";
export { containerdSpec } from "./containerd/containerd.ts";
export { containerdConfig, mirrorConfig } from "./containerd/containerd-config.ts";
export { cniFolder, nodePrograms, whyNoContainers } from "./containerd/containers-possible.ts";
export { mayProtectFromOom } from "./containerd/oom-score.ts";
export { controllerManagerSpec } from "./controller-manager.ts";
export { dnsSpec } from "./dns.ts";
export { ingressSpec } from "./ingress.ts";
export { watchManifests } from "./manifests/watch-folder.ts";
export type { EventLogAccess, Instance } from "./instance.ts";
export { kubeletSpec } from "./kubelet.ts";
export { natsConfig, type NatsTlsFiles } from "./nats/config.ts";
export { findNatsServer } from "./nats/find-server.ts";
export { natsSpec } from "./nats/nats.ts";
export { type NatsUserClass, natsUserClasses } from "./nats/permissions.ts";
export { reloadNatsServers, tellNatsServers } from "./nats/reload.ts";
export { apiserverNodeFlags, heapFlags, storeNodeFlags } from "./memory-flags.ts";
export { environment, type Flags, ownProcess, type ProcessHome, render } from "./own-process.ts";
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
export { podNetworkSpec } from "./pod-network.ts";
export { proxySpec } from "./proxy.ts";
export { type Restartable, restartServers } from "./rolling-restart.ts";
export { schedulerSpec } from "./scheduler.ts";
export { simulatedFleetSpec, simulatedRuntimeSpec } from "./simulated-runtime.ts";
export { storeSpec } from "./store.ts";
export { disableProblems, partsByKind, withoutDisabled } from "./disable.ts";
export { addStandardPlugins, sharedCniFolder } from "./containerd/shared-cni-folder.ts";
export { findMetricsDatabase, type MetricsDatabase, type MonitoringOptions, withMonitoring } from "./monitoring.ts";
export { type LogStoreAccess, logStoreConfig, logStoreSpec } from "./nats/log-store.ts";
export { changedExtraArgs, readExtraArgs, type SplitArgs } from "./extra-args.ts";
export { keepingRegistrySection } from "./containerd/registry-section.ts";
export { pullProxyEnvironment } from "./containerd/pull-proxy.ts";
export { glibcHere, glibcMin, glibcProblem } from "./host/glibc.ts";
export { flagObjection } from "./flag-objection.ts";
export { readAt } from "./images/archive-files.ts";
export { decompressed } from "./images/decompress.ts";
export { tarMembers, type TarSource } from "./images/tar-members.ts";
