// Sends a transaction so that it takes effect at most once, and never guesses its outcome. The caller gets one of:
//   - the store's response, which is the outcome of the only attempt that took effect;
//   - `store.uncertain`: it may have taken effect, or still may;
//   - any other error: it had no effect, and never will.
import { AppError, equalBytes, type Init, messageOf } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { causeMetadata, encodeCause, type WriteCause } from "../cause.ts";
import { type Endpoints, mayHaveEffect, storeError } from "./endpoints.ts";

export type Transaction = Init<etcdserverpb.TxnRequest>;

export type TransactOptions = {
  readonly cause?: WriteCause | undefined;
  /** Once it is aborted, no further attempt starts. An attempt that was sent is still awaited. */
  readonly signal?: { throwIfAborted(): void } | undefined;
};

export type Transact = (transaction: Transaction, options?: TransactOptions) => Promise<etcdserverpb.TxnResponse>;

export function createTransact(endpoints: Endpoints): Transact {
  return async (transaction, { cause, signal } = {}) => {
    const metadata = cause === undefined ? {} : { [causeMetadata]: encodeCause(cause) };
    let lost: unknown;
    try {
      return await endpoints.call(async (channel, { timeoutMs, ambiguous }) => {
        signal?.throwIfAborted();
        if (ambiguous && !succeedsAtMostOnce(transaction)) throw uncertain(lost);
        const response = await channel
          .unary(etcdserverpb.KV.Txn, transaction, { timeoutMs, metadata })
          .catch((error) => {
            if (isOutcomeUnknown(error)) lost = error;
            throw error;
          });
        // The compare may have failed because of the earlier attempt.
        if (ambiguous && !response.succeeded) throw uncertain(lost);
        return response;
      });
    } catch (error) {
      throw lost === undefined ? error : uncertain(lost);
    }
  };
}

/** Whether the transaction writes only if it replaces a given mod revision. A key never has that revision again. */
function succeedsAtMostOnce(transaction: Transaction): boolean {
  // Parts of it may be encoded already.
  const { compare, success, failure } = etcdserverpb.TxnRequest.decode(etcdserverpb.TxnRequest.encode(transaction));
  const written = success.flatMap((operation) => (operation.requestPut ?? operation.requestDeleteRange)?.key ?? []);
  return (
    failure.every(({ requestRange }) => requestRange !== undefined) &&
    compare.some(
      ({ key, target, result, modRevision = 0 }) =>
        target === etcdserverpb.CompareTarget.MOD &&
        result === etcdserverpb.CompareResult.EQUAL &&
        modRevision > 0 &&
        written.some((other) => equalBytes(key, other)),
    )
  );
}

function isOutcomeUnknown(error: unknown): boolean {
  if (!(error instanceof RpcError)) return true;
  const isBroken = error.status === rpcStatus.unknown || error.status === rpcStatus.internal;
  return mayHaveEffect(error) && (isBroken || storeError(error).retryable);
}

function uncertain(cause: unknown): AppError {
  return new AppError("store.uncertain", `it is unknown whether the write took effect: ${messageOf(cause)}`, { cause });
}
