// The health probe of a store member: a small linearizable read, which needs a leader.
import { type RpcCallOptions, type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { probeTimeoutMs } from "./limits.ts";

const probeRequest = { key: new TextEncoder().encode("health"), limit: 1, keysOnly: true };
const learnerText = "etcdserver: rpc not supported for learner";

/** `withUser` adds the token when auth is enabled. */
export async function serves(
  channel: RpcChannel,
  withUser: (options: RpcCallOptions) => RpcCallOptions = (options) => options,
): Promise<boolean> {
  try {
    await channel.unary(etcdserverpb.KV.Range, probeRequest, withUser({ timeoutMs: probeTimeoutMs }));
    return true;
  } catch (error) {
    return canServe(error);
  }
}

/** False when the member is unreachable, is a learner, has no leader or timed out. */
export function canServe(error: unknown): boolean {
  if (!(error instanceof RpcError)) return true;
  if (error.message === learnerText) return false;
  return error.status !== rpcStatus.unavailable && error.status !== rpcStatus.deadlineExceeded;
}
