// Names that only Keelson's own packages share. No release promises them.
export { resolveTargets, type Target } from "./members/targets.ts";
export { endRpcSpan, rpcAttributes, traceStoreClient } from "./rpc-spans.ts";
export { hasStatus, uncertain } from "./etcd-client/store-errors.ts";
export { settlesWithin } from "./settles-within.ts";
