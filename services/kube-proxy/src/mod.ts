// The public API of the Service proxy.
export type { ProxyConfig } from "./config.ts";
export { parseProxyConfig, proxyHelp } from "./config.ts";
export { NftFilter } from "./nft-filter.ts";
export type { ProxyWorld } from "./service.ts";
export { createProxyService } from "./service.ts";
