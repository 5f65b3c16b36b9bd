// What every main.ts needs: flags, scopes, certificate reloading, and the service interface.
export type { Flag, FlagSources, FlagSpec, FlagValues, FlagsResult } from "./flags.ts";
export { flagsHelp, parseFlags } from "./flags.ts";
export type { ScopeOptions } from "./scope.ts";
export { createScope } from "./scope.ts";
export type { Service } from "./service.ts";
export type { TlsFiles, TlsWatchOptions } from "./tls/live-tls.ts";
export { LivePair, LiveTls, usualTls, watchCertificates } from "./tls/live-tls.ts";
export { untilStopped, within } from "./within.ts";
export { writeAtomically } from "./write-atomically.ts";
export { openSslCiphers } from "./tls/cipher-suites.ts";
export { LiveFiles } from "./tls/live-files.ts";
export { findArping, type VirtualIp, VirtualIps } from "./virtual-ips.ts";
export { healthCheckMetrics, type HealthCheckResult } from "./health-check-metrics.ts";
