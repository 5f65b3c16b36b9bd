// Follows the nodes that this machine cannot reach.
export { nodeProxyAddressOf, nodeProxyFlags } from "./flags.ts";
export type { Avoidance } from "./follow.ts";
export { fetchReport, followAvoidedNodes, followLostNodes } from "./follow.ts";
