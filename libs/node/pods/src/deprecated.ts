// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `needsImageUser`. */
export { needsImageUser as asksForImageUser } from "./config/container-user.ts";
/** @deprecated Use `RegistryCredential`. */
export type { RegistryCredential as RegistryLogin } from "./config/registry-credentials.ts";
/** @deprecated Use `registryCredentials`. */
export { registryCredentials as registryLogins } from "./config/registry-credentials.ts";
/** @deprecated Use `markedFailed`. */
export { markedFailed as condemned } from "./memory.ts";
/** @deprecated Use `podRejected`. */
export { podRejected as podRefused } from "./memory.ts";
/** @deprecated Use `stopRequested`. */
export { stopRequested as stopAsked } from "./memory.ts";
/** @deprecated Use `runsToCompletion`. */
export { runsToCompletion as mustEnd } from "./pod-spec.ts";
/** @deprecated Use `activeContainers`. */
export { activeContainers as livingContainers } from "./runtime-view.ts";
/** @deprecated Use `CgroupSettings`. */
export type { CgroupSettings as GroupSettings } from "./resources/cgroup-settings.ts";
/** @deprecated Use `qosCgroupSettings`. */
export { qosCgroupSettings as classGroupSettings } from "./resources/cgroup-settings.ts";
/** @deprecated Use `cgroupFiles`. */
export { cgroupFiles as groupFiles } from "./resources/cgroup-settings.ts";
/** @deprecated Use `podCgroupSettings`. */
export { podCgroupSettings as podGroupSettings } from "./resources/cgroup-settings.ts";
/** @deprecated Use `unsupportedReason`. */
export { unsupportedReason as refusalOf } from "./unsupported.ts";
/** @deprecated Use `tokenLifetime`. */
export { tokenLifetime as tokenLife } from "./volumes/token-lifetime.ts";
/** @deprecated Use `TerminationMessageInput`. */
export type { TerminationMessageInput as LastWords } from "./status/termination-message.ts";
/** @deprecated Use `fallsBackToLogs`. */
export { fallsBackToLogs as asksForLog } from "./status/termination-message.ts";
/** @deprecated Use `FilesystemUsage`. */
export type { FilesystemUsage as Space } from "./stats/usage.ts";
/** @deprecated Use `rankForEviction`. */
export { rankForEviction as victims } from "./pressure/eviction-order.ts";
