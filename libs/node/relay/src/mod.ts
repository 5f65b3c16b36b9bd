// Proxying of requests and connections to another server.
export type { ProxyRequest } from "./proxy.ts";
export { proxyResponse, proxyUpgrade, repeatedAmong, withoutHopByHopHeaders } from "./proxy.ts";
export { relay } from "./relay.ts";
export type { Translation } from "./translate.ts";
export { translate } from "./translate.ts";
export * from "./deprecated.ts";
