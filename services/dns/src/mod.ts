// The public API of the cluster DNS service.
export type { DnsConfig } from "./config.ts";
export { dnsHelp, parseDnsConfig } from "./config.ts";
export type { DnsService, DnsWorld } from "./service.ts";
export { createDnsService } from "./service.ts";
