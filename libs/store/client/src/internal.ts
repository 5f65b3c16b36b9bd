// Names that only Keelson's own packages share. No release promises them.
export type { ClientPorts } from "./connection.ts";
export { connectThrough } from "./store-client.ts";
