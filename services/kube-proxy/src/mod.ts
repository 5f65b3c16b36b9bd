// The public API of the Service proxy.
export { parseProxyConfig } from "./config.ts";
export { NftFilter } from "./nft-filter.ts";
export { createProxyService } from "./service.ts";
