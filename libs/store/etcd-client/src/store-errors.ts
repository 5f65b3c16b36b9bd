// What a failed call to the store means: its AppError, and whether the call may have taken effect.
import { AppError, messageOf } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";

/** etcd's errors for compacted and future revisions, which differ only in their text on the wire. */
export const compactedText = "etcdserver: mvcc: required revision has been compacted";
const futureRevisionText = "etcdserver: mvcc: required revision is a future revision";
export const learnerText = "etcdserver: rpc not supported for learner";

/** The errors that only their text tells apart. Another attempt would get the same one. */
const codesByText: ReadonlyMap<string, string> = new Map([
  [compactedText, "store.compacted"],
  [futureRevisionText, "store.future"],
  ["etcdserver: mvcc: database space exceeded", "store.no-space"],
  ["etcdserver: key is not provided", "store.empty-key"],
  ["etcdserver: duplicate key given in txn request", "store.duplicate-key"],
  ["etcdserver: request is too large", "store.too-large"],
  ["etcdserver: too many operations in txn request", "store.too-large"],
]);

/** The statuses after which another member or a later attempt may succeed. */
const retryableCodes: ReadonlyMap<number, string> = new Map([
  [rpcStatus.unavailable, "store.unavailable"],
  [rpcStatus.canceled, "store.unavailable"],
  [rpcStatus.aborted, "store.unavailable"],
  [rpcStatus.deadlineExceeded, "store.timeout"],
  [rpcStatus.resourceExhausted, "store.overloaded"],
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

/** Whether a call failed with this gRPC status. `error` is the RpcError, or the AppError that it has caused. */
export function hasStatus(error: unknown, status: number): boolean {
  const original = error instanceof AppError ? error.cause : error;
  return original instanceof RpcError && original.status === status;
}

/** The error for a write whose outcome is unknown. `what` names the write. */
export function uncertain(what: string, cause: unknown): AppError {
  return new AppError("store.uncertain", `it is unknown whether ${what} took effect: ${messageOf(cause)}`, { cause });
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
  const finalCode = isTooLarge(error) ? "store.too-large" : codesByText.get(message);
  if (finalCode !== undefined) return new AppError(finalCode, message, { cause: error });
  const code = message === learnerText || error.interrupted ? "store.unavailable" : retryableCodes.get(error.status);
  return new AppError(code ?? "store.failed", message, { retryable: code !== undefined, cause: error });
}
