// Names that only Keelson's own packages share. No release promises them.
export { endRpcSpan, rpcAttributes, traceStoreClient } from "./rpc-spans.ts";
