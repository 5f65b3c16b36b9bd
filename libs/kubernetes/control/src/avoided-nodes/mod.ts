// The entry `@keelson/control/avoided-nodes`. It is apart from the main one, so that the API server loads no API client.
export { nodeProxyAddressOf, nodeProxyFlags } from "./flags.ts";
export type { Avoidance } from "./follow.ts";
export { fetchReport, followAvoidedNodes } from "./follow.ts";
