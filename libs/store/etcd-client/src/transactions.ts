// Sends a transaction so that it takes effect at most once, and never guesses its outcome. The caller gets one of:
//   - the store's response, which is the outcome of the only attempt that took effect;
//   - `store.uncertain`: it may have taken effect, or still may;
//   - any other error: it had no effect, and never will. The exception is etcd's `store.no-space`.
// In a client session, the store recognizes a repeated transaction, so it is sent until some member responds. Without
// one, as on etcd, it is repeated only if its own compare keeps it from succeeding twice.
import { AppError, equalBytes, type Init, must } from "@keelson/base";
import { type Clock, RpcError, type RpcMetadata, rpcStatus, type RpcStatusCode } from "@keelson/ports";
import { etcdserverpb, storepb } from "@keelson/wire";
import { causeMetadata, encodeCause, type WriteCause } from "./cause.ts";
import { type ClientSession, ClientSessions } from "./client-session.ts";
import type { Endpoints } from "./endpoints.ts";
import { hasStatus, mayHaveEffect, storeError, uncertain } from "./store-errors.ts";
import { LeaderAffinity } from "./leader-affinity.ts";
import { sessionsPerTransactionMax } from "./limits.ts";
import { WriteBatches } from "./write-batches.ts";

export type Transaction = Init<etcdserverpb.TxnRequest>;

export type TransactOptions = {
  readonly cause?: WriteCause | undefined;
  /** Once it is aborted, no further attempt starts. An attempt that was sent is still awaited. */
  readonly signal?: { throwIfAborted(): void } | undefined;
};

export type Transact = (transaction: Transaction, options?: TransactOptions) => Promise<etcdserverpb.TxnResponse>;

export function createTransact(endpoints: Endpoints, clock: Clock): Transact {
  const sessions = new ClientSessions(endpoints, clock);
  const affinity = new LeaderAffinity(endpoints, clock);
  const batches = new WriteBatches(clock);
  const send: Transact = async (transaction, options = {}) => {
    const attempts = new Attempts(endpoints, transaction, options);
    // Another session would not recognize an attempt that is in doubt.
    for (let tried = 0; tried < sessionsPerTransactionMax && !attempts.isInDoubt; tried++) {
      const session = await sessions.current();
      if (session === undefined) break;
      const outcome = await attempts.inSession(session);
      if (outcome === "forgotten") sessions.forgotten(session);
      else if (outcome === "unsupported") sessions.unsupported();
      else {
        affinity.wrote(outcome.header);
        return outcome;
      }
    }
    return attempts.withoutSession();
  };
  return (transaction, options) =>
    affinity.isBusy ? batches.run(() => send(transaction, options)) : send(transaction, options);
}

/** The attempts to apply one transaction. */
class Attempts {
  readonly #endpoints: Endpoints;
  readonly #transaction: Transaction;
  readonly #metadata: RpcMetadata;
  readonly #signal: TransactOptions["signal"];
  /** The error of the last attempt that ended with an unknown outcome. */
  #lost: unknown;
  #noSpace: AppError | undefined;

  constructor(endpoints: Endpoints, transaction: Transaction, { cause, signal }: TransactOptions) {
    this.#endpoints = endpoints;
    this.#transaction = transaction;
    this.#metadata = cause === undefined ? {} : { [causeMetadata]: encodeCause(cause) };
    this.#signal = signal;
  }

  /** Whether an attempt that has ended may have taken effect, or still may. */
  get isInDoubt(): boolean {
    return this.#lost !== undefined;
  }

  async inSession(session: ClientSession): Promise<etcdserverpb.TxnResponse | "forgotten" | "unsupported"> {
    const sequence = session.begin();
    const request = { session: session.id, sequence, lowestOpen: session.lowestOpen, txn: this.#transaction };
    let response: storepb.SessionTxnResponse;
    try {
      response = await this.#endpoints.callRepeatable(async (channel, { timeoutMs }) => {
        const options = { timeoutMs, metadata: this.#metadata };
        const answer = await this.#attempt(() => channel.unary(storepb.Sessions.Txn, request, options));
        // This is an error, so that the call waits for other attempts, which may still bring the outcome.
        if (answer.txn === undefined && answer.failure === undefined) throw sessionForgotten;
        return answer;
      }, "write");
    } catch (error) {
      if (error === sessionForgotten) return "forgotten";
      if (hasStatus(error, rpcStatus.unimplemented)) return "unsupported";
      throw this.isInDoubt ? uncertain("the write", this.#lost) : error;
    } finally {
      session.end(sequence);
    }
    const { txn, failure } = response;
    if (failure !== undefined) throw storeError(new RpcError(failure.code as RpcStatusCode, failure.text));
    return must(txn, "a response has an outcome");
  }

  async withoutSession(): Promise<etcdserverpb.TxnResponse> {
    try {
      return await this.#endpoints.call(async (channel, { timeoutMs, ambiguous }) => {
        // `ambiguous` also follows "database space exceeded", which etcd reports even for a write that it has applied.
        const mayBeApplied = ambiguous || this.isInDoubt;
        if (mayBeApplied && !succeedsAtMostOnce(this.#transaction)) throw this.#finalError();
        const options = { timeoutMs, metadata: this.#metadata };
        const response = await this.#attempt(() => channel.unary(etcdserverpb.KV.Txn, this.#transaction, options));
        // The compare may have failed because of the earlier attempt.
        if (mayBeApplied && !response.succeeded) throw this.#finalError();
        return response;
      });
    } catch (error) {
      throw this.isInDoubt ? uncertain("the write", this.#lost) : error;
    }
  }

  async #attempt<T>(send: () => Promise<T>): Promise<T> {
    this.#signal?.throwIfAborted();
    try {
      return await send();
    } catch (error) {
      if (isOutcomeUnknown(error)) this.#lost = error;
      else if (storeError(error).code === "store.no-space") this.#noSpace = storeError(error);
      throw error;
    }
  }

  #finalError(): AppError {
    return this.#noSpace ?? uncertain("the write", this.#lost);
  }
}

const sessionForgotten = new AppError("store.failed", "the store has forgotten the client session");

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
