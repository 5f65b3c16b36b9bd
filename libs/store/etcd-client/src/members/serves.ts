// The health probes of a store member: a small linearizable read, which needs a leader, and a write that changes
// nothing, which also needs the disks of a quorum.
import { type RpcCallOptions, type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { learnerText } from "../store-errors.ts";
import { probeTimeoutMs } from "./limits.ts";

const probeRequest = { key: new TextEncoder().encode("health"), limit: 1, keysOnly: true };
/** No revision is negative, so nothing is deleted. */
const emptyWrite = {
  compare: [
    {
      key: probeRequest.key,
      target: etcdserverpb.CompareTarget.MOD,
      result: etcdserverpb.CompareResult.LESS,
      modRevision: 0,
    },
  ],
  success: [{ requestDeleteRange: { key: probeRequest.key } }],
};

/** `options` carry the token when auth is enabled. */
export function serves(channel: RpcChannel, options: RpcCallOptions = {}): Promise<boolean> {
  const read = channel.unary(etcdserverpb.KV.Range, probeRequest, { ...options, timeoutMs: probeTimeoutMs });
  return read.then(() => true, canServe);
}

/** `extraMs` is allowed for slow disks. */
export function commits(channel: RpcChannel, extraMs: number): Promise<boolean> {
  return channel
    .unary(etcdserverpb.KV.Txn, emptyWrite, { timeoutMs: probeTimeoutMs + extraMs })
    .then(() => true, canServe);
}

/** False when the member is unreachable, is a learner, has no leader or timed out. */
export function canServe(error: unknown): boolean {
  if (!(error instanceof RpcError)) return true;
  if (error.interrupted || error.message === learnerText) return false;
  return error.status !== rpcStatus.unavailable && error.status !== rpcStatus.deadlineExceeded;
}
