// The client over given ports, for the simulator. It is no part of `keelson/client`.
export { connectThrough } from "./store-client.ts";
