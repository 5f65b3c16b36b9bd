// A transaction's outcome in a few numbers, and its response rebuilt from them. The session table keeps no keys or
// values: they can be large or secret, and only the proposing member reads them. They are read again from the history.
import type { Init } from "@keelson/base";
import type { etcdserverpb, storepb } from "@keelson/wire";
import type { PartialResponse } from "../contract.ts";
import { type DeferredRead, deferredRead, repeatableRead } from "../deferred-reads.ts";

type Response = Init<etcdserverpb.TxnResponse>;

/** See `TxnOutcome.results`. */
export function resultsOf(response: Response, results: number[] = []): number[] {
  results.push(response.succeeded === true ? 1 : 0);
  for (const operation of response.responses ?? []) {
    const { responseDeleteRange, responseTxn } = operation as etcdserverpb.ResponseOp;
    if (responseDeleteRange !== undefined) results.push(responseDeleteRange.deleted);
    else if (responseTxn !== undefined) resultsOf(responseTxn, results);
  }
  return results;
}

/**
 * The response that `request` had, without its header and with every read deferred. Undefined if one of its reads cannot be
 * repeated: see `repeatableRead`. Or its revision is below `compactedRevision`.
 */
export function rebuildResponse(
  request: etcdserverpb.TxnRequest,
  outcome: storepb.TxnOutcome,
  compactedRevision: number,
): PartialResponse<etcdserverpb.TxnResponse> | undefined {
  const executed: Executed[] = [];
  const message = followPath(request, { results: outcome.results.values(), executed });
  const operations = executed.map(({ operation }) => operation);
  const firstWrite = executed.findIndex(({ hasWritten }) => hasWritten);
  const revisions = { before: firstWrite < 0 ? outcome.revision : outcome.revision - 1, after: outcome.revision };
  const missing: DeferredRead[] = [];
  for (const [number, { operation, deleted, fill }] of executed.entries()) {
    const { requestRange, requestPut, requestDeleteRange } = operation;
    const header = { revision: number < firstWrite ? revisions.before : revisions.after };
    if (requestRange !== undefined) fill({ responseRange: { header } });
    else fill(requestPut === undefined ? { responseDeleteRange: { header, deleted } } : { responsePut: { header } });
    if (requestRange === undefined && (requestPut ?? requestDeleteRange)?.prevKv !== true) continue;
    const repeatable = repeatableRead(operations, number, (other) => executed[other]?.hasWritten === true);
    const read = repeatable && deferredRead(repeatable, revisions);
    if (read === undefined || read.revision < compactedRevision) return undefined;
    missing.push(read);
  }
  return { message, missing: missing.length > 0 ? missing : undefined };
}

/** A put, delete or range on the path that the transaction took. */
interface Executed {
  readonly operation: etcdserverpb.RequestOp;
  readonly deleted: number;
  readonly hasWritten: boolean;
  /** Puts its response into the transaction's. */
  readonly fill: (response: Init<etcdserverpb.ResponseOp>) => void;
}

/** Returns the response with a gap for each operation, and lists the operations in order. */
function followPath(
  request: etcdserverpb.TxnRequest,
  walk: { readonly results: Iterator<number, undefined>; readonly executed: Executed[] },
): Response {
  const succeeded = walk.results.next().value === 1;
  const responses: Init<etcdserverpb.ResponseOp>[] = [];
  for (const [at, operation] of (succeeded ? request.success : request.failure).entries()) {
    const { requestTxn, requestPut, requestDeleteRange } = operation;
    if (requestTxn !== undefined) {
      responses[at] = { responseTxn: { ...followPath(requestTxn, walk), header: {} } };
      continue;
    }
    const deleted = requestDeleteRange === undefined ? 0 : (walk.results.next().value ?? 0);
    const hasWritten = deleted > 0 || requestPut !== undefined;
    walk.executed.push({ operation, deleted, hasWritten, fill: (response) => (responses[at] = response) });
  }
  return { succeeded, responses };
}
