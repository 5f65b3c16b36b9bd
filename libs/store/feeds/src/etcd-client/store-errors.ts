// What a failed call to the store means: its AppError, and whether the call may have taken effect.
import { AppError, messageOf } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";

/** etcd's errors for compacted and future revisions, which differ only in their text on the wire. */
export const compactedText = "etcdserver: mvcc: required revision has been compacted";
export const futureRevisionText = "etcdserver: mvcc: required revision is a future revision";
const noSpaceText = "etcdserver: mvcc: database space exceeded";
const learnerText = "etcdserver: rpc not supported for learner";

/** The codes of invalid requests. etcd gives all of them the same status. */
const invalidRequestCodes: ReadonlyMap<string, string> = new Map([
  ["etcdserver: key is not provided", "store.empty-key"],
  ["etcdserver: duplicate key given in txn request", "store.duplicate-key"],
  ["etcdserver: request is too large", "store.too-large"],
  ["etcdserver: too many operations in txn request", "store.too-large"],
]);

/** A proxy's rejection of a request body beyond its own limit. */
const proxyLimitText = "Received HTTP status code 413";

const refusedTexts: ReadonlySet<string> = new Set([
  "etcdserver: no leader",
  "etcdserver: too many requests",
  learnerText,
]);

/** "Too many requests" implies that nothing was written, which is not known after an ambiguous attempt. */
export function asAmbiguous(failure: AppError): AppError {
  if (failure.code !== "store.overloaded") return failure;
  return new AppError("store.unavailable", failure.message, { retryable: true, cause: failure });
}

/** False if the request was never sent, or was rejected before anything was proposed. */
export function mayHaveEffect(error: unknown): boolean {
  return !(error instanceof RpcError && (error.unsent || refusedTexts.has(error.message) || isTooLarge(error)));
}

export function isUnimplemented(error: unknown): boolean {
  return error instanceof RpcError && error.status === rpcStatus.unimplemented;
}

/** gRPC reports a request beyond the server's message limit with the status that otherwise means overload. */
function isTooLarge({ status, message }: RpcError): boolean {
  if (message === proxyLimitText) return true;
  return status === rpcStatus.resourceExhausted && message.includes("message larger than max");
}

/** Maps a failed call to an AppError `store.*`. It is retryable if another member or a later attempt may succeed. */
export function storeError(error: unknown): AppError {
  if (error instanceof AppError) return error;
  const message = messageOf(error);
  if (!(error instanceof RpcError)) return new AppError("store.failed", message, { cause: error });
  if (message === compactedText) return new AppError("store.compacted", message, { cause: error });
  if (message === futureRevisionText) return new AppError("store.future", message, { cause: error });
  if (message === noSpaceText) return new AppError("store.no-space", message, { cause: error });
  if (message === learnerText || error.interrupted)
    return new AppError("store.unavailable", message, { retryable: true, cause: error });
  if (isTooLarge(error)) return new AppError("store.too-large", message, { cause: error });
  switch (error.status) {
    case rpcStatus.unavailable:
    case rpcStatus.canceled:
    case rpcStatus.aborted:
      return new AppError("store.unavailable", message, { retryable: true, cause: error });
    case rpcStatus.deadlineExceeded:
      return new AppError("store.timeout", message, { retryable: true, cause: error });
    case rpcStatus.resourceExhausted:
      return new AppError("store.overloaded", message, { retryable: true, cause: error });
    case rpcStatus.invalidArgument:
      return new AppError(invalidRequestCodes.get(message) ?? "store.failed", message, { cause: error });
    default:
      return new AppError("store.failed", message, { cause: error });
  }
}
