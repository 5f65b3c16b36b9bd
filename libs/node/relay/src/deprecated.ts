// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `ProxyRequest`. */
export type { ProxyRequest as Passing } from "./proxy.ts";
/** @deprecated Use `proxyResponse`. */
export { proxyResponse as passResponse } from "./proxy.ts";
/** @deprecated Use `proxyUpgrade`. */
export { proxyUpgrade as passUpgrade } from "./proxy.ts";
/** @deprecated Use `withoutHopByHopHeaders`. */
export { withoutHopByHopHeaders as withoutHops } from "./proxy.ts";
