// Detects internal errors of the store (a handler threw), which no client should see. Expected errors have etcd's
// prefix.
import { RpcError, rpcStatus } from "@keelson/ports";

export function isBrokenAnswer(error: unknown): boolean {
  const { unknown, internal } = rpcStatus;
  return (
    error instanceof RpcError &&
    (error.status === unknown || error.status === internal) &&
    !error.message.startsWith("etcdserver:")
  );
}
