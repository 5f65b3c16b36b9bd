// Proxying of requests and connections to another server.
export type { Passing } from "./pass.ts";
export { passResponse, passUpgrade, withoutHops } from "./pass.ts";
export { relay } from "./relay.ts";
export type { Translation } from "./translate.ts";
export { translate } from "./translate.ts";
