// What every main.ts needs: flags, scopes, certificate reloading, and the service interface.
export type { Flag, FlagSources, FlagSpec, FlagValues } from "./flags.ts";
export { flagsHelp, parseFlags } from "./flags.ts";
export { createScope } from "./scope.ts";
export type { Service } from "./service.ts";
export type { TlsFiles, TlsWatchOptions } from "./tls/live-tls.ts";
export { LivePair, LiveTls, usualTls, watchCertificates } from "./tls/live-tls.ts";
export { untilStopped, within } from "./within.ts";
export { writeAtomically } from "./write-atomically.ts";
export { openSslCiphers } from "./tls/cipher-suites.ts";
export { LiveFiles } from "./tls/live-files.ts";
export { findArping, type VirtualIp, VirtualIps } from "./virtual-ips.ts";
export { healthCheckMetrics } from "./health-check-metrics.ts";
export {
  type EventLogAccess,
  eventLogAccessOf,
  eventLogFlags,
  natsAccessFlags,
  natsAccessOf,
  type NatsAccess,
} from "./nats-flags.ts";
export { monitoringAuthorization, monitoringUser } from "./monitoring-password.ts";
export { monitorNftables, ownTransaction } from "./nft-monitor.ts";
export { Turns } from "./turns.ts";
export { type ComponentDescription, createZPages, flagTexts, isLoopbackClient, type ZPages } from "./z-pages.ts";
