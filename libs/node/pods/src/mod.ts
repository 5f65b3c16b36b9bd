// The kubelet's pod logic as pure functions: next actions, pod status and CRI configs.
export type { CgroupDriver, Cgroups } from "./config/cgroup-parent.ts";
export type { HostProcess } from "./component-pod.ts";
export { componentPod, componentStatus, isComponentPod, parseHostProcesses } from "./component-pod.ts";
export { cgroupDirectory, cgroupName, cgroupParent, podCgroupPath } from "./config/cgroup-parent.ts";
export type { ImageUser } from "./config/container-user.ts";
export { needsImageUser, containerUser } from "./config/container-user.ts";
export type { References } from "./config/environment.ts";
export { environmentOf, expandReferences } from "./config/environment.ts";
export {
  containerHashAnnotation,
  containerLogPath,
  containerNameLabel,
  podLogDirectory,
  podNameLabel,
  podNamespaceLabel,
  podUidLabel,
  resourcesAnnotation,
  restartCountAnnotation,
  runsToEndAnnotation,
  terminationMessagePathAnnotation,
  terminationMessagePolicyAnnotation,
} from "./config/names.ts";
export type { DnsSettings } from "./config/pod-dns.ts";
export { dnsWarning, noDns, parseResolvConf } from "./config/pod-dns.ts";
export { hostnameProblem } from "./config/pod-hostname.ts";
export { imageNameProblem } from "./config/image-name.ts";
export { securityProblem } from "./config/security-profiles.ts";
export type { Allocatable } from "./config/resource-value.ts";
export type { RegistryCredential } from "./config/registry-credentials.ts";
export { matchesImage, matchingCredentials, registryCredentials, repositoryOf } from "./config/registry-credentials.ts";
export type { ContainerConfigInput, SandboxConfigInput } from "./config/runtime-config.ts";
export { containerConfig, sandboxConfig } from "./config/runtime-config.ts";
export { serviceVariables } from "./config/service-variables.ts";
export { sysctlPatternProblem, sysctlVerdict } from "./config/sysctls.ts";
export type { IdRange } from "./config/user-namespace.ts";
export { formatIdRange, freeIdRange, parseIdRange, podIdPool, withMappedMounts } from "./config/user-namespace.ts";
export { LogLines, TailFinder } from "./logs/log-lines.ts";
export type { LogOptions } from "./logs/log-options.ts";
export { parseLogOptions } from "./logs/log-options.ts";
export { LogTail } from "./logs/log-tail.ts";
export { previousAttempt } from "./logs/previous-run.ts";
export type { PodMemory, ProbeView, Verdict } from "./memory.ts";
export {
  imageState,
  markedFailed,
  containerFailed,
  containerResized,
  containerStarted,
  newMemory,
  podRejected,
  postStartBegan,
  postStartEnded,
  postStartState,
  preStopChanged,
  probed,
  pullDone,
  pullFailed,
  pullStarted,
  sandboxFailed,
  sandboxStarted,
  sandboxStopped,
  settled,
  specUpdated,
  startFailed,
  stopRequested,
  stopFailed,
  timesObserved,
} from "./memory.ts";
export type { NodeFeatures } from "./node/node-features.ts";
export { featureVerdict, mountsImages } from "./node/node-features.ts";
export type { Machine, NodeDescription, RuntimeHealth } from "./node/node-object.ts";
export {
  newNode,
  podCidrFields,
  nodeAnnotations,
  nodeLabels,
  nodeStatus,
  statusDiffers,
  statusPatch,
} from "./node/node-object.ts";
export type { PodAction, PodPlan } from "./plan/plan-pod.ts";
export { planPod, planRemoval } from "./plan/plan-pod.ts";
export { adoptedProbes } from "./probe/adopted-probes.ts";
export type { ProbeKind } from "./probe/probe-state.ts";
export { afterProbe, initialProbeState, probePort, probesOf, wantsRestart } from "./probe/probe-state.ts";
export {
  ephemeralContainers,
  graceSeconds,
  initContainers,
  isSidecar,
  isTerminalPhase,
  mainContainers,
  runsToCompletion,
  podLabel,
  restartsAfter,
  targetContainer,
} from "./pod-spec.ts";
export { restartAtMs } from "./restart-backoff.ts";
export type { ContainerPhase, RuntimeContainer, RuntimePod, RuntimeSandbox } from "./runtime-view.ts";
export {
  currentSandbox,
  emptyRuntimePod,
  activeContainers,
  newestContainer,
  runningContainer,
} from "./runtime-view.ts";
export type { ResourceAmounts } from "./resources/amounts.ts";
export { amountsOfContainer, amountsOfPod } from "./resources/amounts.ts";
export type { Allocation } from "./resources/allocation.ts";
export { actualAllocation, reportedAllocation, wantedAllocation, withAllocation } from "./resources/allocation.ts";
export { type ContainerCgroupOptions, linuxResources, sandboxResources } from "./resources/linux-resources.ts";
export { hugePageCapacity, type HugePagePool, podHugePages, unlimitedHugePages } from "./resources/huge-pages.ts";
export type { HostCapacity, Reservation } from "./resources/reservations.ts";
export {
  allocatableCgroupSettings,
  parseReservation,
  reservationProblem,
  reservedCgroupSettings,
  totalReservation,
} from "./resources/reservations.ts";
export { shutdownGroups, type ShutdownPeriod, shutdownRejection, shutdownVerdict } from "./node/shutdown.ts";
export type { CgroupSettings } from "./resources/cgroup-settings.ts";
export { qosCgroupSettings, cgroupFiles, podCgroupSettings, sliceProperties } from "./resources/cgroup-settings.ts";
export type { PendingResize, ResizeVerdict } from "./resources/resize.ts";
export { pendingResize, resourcesText } from "./resources/resize.ts";
export { unsupportedReason } from "./unsupported.ts";
export { waitsChangeMs } from "./status/container-status.ts";
export { resizeConditionTypes } from "./status/resize-conditions.ts";
export { podStatus } from "./status/pod-status.ts";
export type { MountPlan, Propagation } from "./volumes/container-mounts.ts";
export { containerMounts } from "./volumes/container-mounts.ts";
export { hostsFile } from "./volumes/hosts-file.ts";
export {
  containerDirectory,
  hostsFilePath,
  podDirectory,
  podsDirectory,
  subPathDirectory,
  userNamespacePath,
  volumeDirectory,
} from "./volumes/layout.ts";
export type { MountEntry } from "./volumes/mount-table.ts";
export { isOnFileServer, mountsUnder, parseMountTable } from "./volumes/mount-table.ts";
export { nfsMountArguments, type NfsSource } from "./volumes/nfs.ts";
export { usedVolumes, volumeImageName, volumeImages } from "./volumes/used-volumes.ts";
export { tokenIssuedMs, tokenLifetime } from "./volumes/token-lifetime.ts";
export type { FilesSource, VolumeFile, VolumeFiles } from "./volumes/volume-files.ts";
export { volumeFiles } from "./volumes/volume-files.ts";
export type { VolumeSetup } from "./volumes/volume-setup.ts";
export { mountProblem, persistentVolumeSetup, volumeSetup } from "./volumes/volume-setup.ts";
export { isStatic, mirrorOf, mirrors, staticPod } from "./static-pod.ts";
export { resizeRetryMs, terminationFileBytesMax } from "./limits.ts";
export { fallsBackToLogs, terminationMessage } from "./status/termination-message.ts";
export { cadvisorMetrics, type ContainerDetails, type PodDetails } from "./stats/cadvisor-metrics.ts";
export { metricFamily } from "./stats/exposition.ts";
export { cgroupStatsFiles, parseCgroupStats, parseNetDev } from "./stats/kernel-stats.ts";
export { RecentUsage, type RecentUsageDocument, workloadsOf } from "./stats/recent-usage.ts";
export { resourceMetrics } from "./stats/resource-metrics.ts";
export type { StatsSummary } from "./stats/summary.ts";
export { statsSummary } from "./stats/summary.ts";
export type { ContainerUsage, NodeUsage, FilesystemUsage, Usage, UsageReport } from "./stats/usage.ts";
export type { Shortage, Thresholds } from "./pressure/thresholds.ts";
export { defaultThresholds, parseThresholds, shortages } from "./pressure/thresholds.ts";
export { criticalPriority, requested, rankForEviction, rankForPidEviction } from "./pressure/eviction-order.ts";
export type { StorageUsage } from "./pressure/storage-limits.ts";
export { diskEmptyDirs, hasStorageLimit, storageVerdict } from "./pressure/storage-limits.ts";
export type { PodCredential } from "./volumes/volume-files.ts";
export type { ExpansionProgress } from "./csi/expansion.ts";
export { awaitsNodeExpansion, expansionStatus, storageBytes, wasExpandedElsewhere } from "./csi/expansion.ts";
export type { CsiCapabilities, CsiSource } from "./csi/source.ts";
export { inlineCsiSource, lifecycleProblem, podInfoAttributes, takesFsGroup, volumeCapability } from "./csi/source.ts";
export type { VolumeStats, VolumeUsage } from "./stats/usage.ts";
export type { DeviceAssignment } from "./devices/assignment.ts";
export { chooseDevices, deviceChoice, extendedLimits } from "./devices/assignment.ts";
export { withDevices } from "./devices/container-config.ts";
export { machineInfo } from "./node/machine-info.ts";
export { volumeMetrics } from "./stats/volume-metrics.ts";
export { isClaimedResource } from "./devices/claimed-resources.ts";
export { type MemoryQos, podMemoryQos, protectedBytes } from "./resources/memory-qos.ts";
export { type NodeStalls, parsePsi, stallResources, type Stalls } from "./stats/pressure-stalls.ts";
export { type Cpu, exclusiveCpuCount, formatCpuList, parseCpuList, takeCpus } from "./resources/cpu-sets.ts";
