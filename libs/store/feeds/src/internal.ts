// Names that only Keelson's own packages share. No release promises them.
export { resolveTargets, type Target } from "./members/targets.ts";
export { endRpcSpan, rpcAttributes, traceStoreClient } from "./rpc-spans.ts";
