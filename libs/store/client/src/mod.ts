// `keelson/client`: the client library of the store.
export { etcdserverpb as api } from "@keelson/wire";
export type { Change } from "./changes.ts";
export { connect, type Entry, type PutOptions, type StoreClient, type StoreOptions } from "./store-client.ts";
