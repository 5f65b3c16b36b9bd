// keelson.store.v1.Sessions: transactions that a client may repeat at any member. The leader lets one attempt into the
// log (duplicate-filter.ts in @keelson/etcd). The others are answered from the session table.
import { emptyBytes, type Init } from "@keelson/base";
import { checkTxn, encodeProposal, isReadOnlyTxn, type PartialResponse, rebuildResponse } from "@keelson/etcd";
import { type RpcCallContext, RpcError, type RpcRegistration, rpcStatus, unary } from "@keelson/ports";
import { etcdserverpb, storepb } from "@keelson/wire";
import { sessionOffersMax } from "../member/limits.ts";
import { type Answer, PiecewiseAnswers } from "../member/piecewise-answers.ts";
import { inSessionResponse, txnParts } from "../member/response-parts.ts";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";
import { type ClientWrite, writeMethod } from "./client-write.ts";
import { readTxn, refuseOutdated, txnGrows } from "./kv.ts";
import { refuse, valueOf } from "./outcome.ts";
import { checkWriteReads } from "./write-reads.ts";

const { Sessions, WithheldReason } = storepb;
const emptyTxn = etcdserverpb.TxnRequest.decode(emptyBytes);

type Response = Init<storepb.SessionTxnResponse> | Answer;
type SessionTxn = storepb.SessionTxnRequest;

/** An absent transaction is an empty one, as everywhere in protobuf. */
export function sessionTxnOf(request: SessionTxn): etcdserverpb.TxnRequest {
  return request.txn ?? emptyTxn;
}

export function sessionsService(node: StoreNode): RpcRegistration[] {
  const { metrics } = node.options.telemetry;
  const sessions = metrics.gauge("keelson_store_client_sessions", "Client sessions in this member's table.");
  metrics.onCollect(() => sessions.set(node.state.sessions.count));
  const duplicates = metrics.counter(
    "keelson_store_duplicate_transactions_total",
    "Repeated transactions that this member answered with their first outcome.",
  );
  const answers = new PiecewiseAnswers({ state: node.state, admission: node.admission, clock: node.options.clock });
  const answerWrite = (
    response: PartialResponse<etcdserverpb.TxnResponse>,
    context: RpcCallContext,
    revision: number,
  ): Answer | Promise<Answer> => {
    const parts = txnParts(response, node.headers.at(revision));
    return answers.answerWrite(parts && inSessionResponse(parts), context, revision);
  };

  const write = async (request: SessionTxn, { context, actor, cause, traced }: ClientWrite): Promise<Response> => {
    const txn = sessionTxnOf(request);
    const checking = checkWriteReads(node, { requestTxn: txn }, context);
    if (checking !== undefined) await checking;
    const { session, sequence, lowestOpen } = request;
    const sessionWrite = { session, sequence, lowestOpen, user: actor.user };
    const offer = { write: sessionWrite, proposal: encodeProposal({ txn, cause, actor, sessionWrite }) };
    for (let offers = 0; offers < sessionOffersMax; offers++) {
      const result = await traced(txnGrows(txn) ? node.proposeGrowth({ offer }) : node.proposer.propose({ offer }));
      const applied = result.outcome.ok ? result.outcome.value : undefined;
      if (applied?.op === "txn") return answerWrite(applied, context, result.revision);
      const recorded = node.state.sessions.outcomeOf(sessionWrite);
      if (typeof recorded !== "string") {
        if (applied !== undefined) duplicates.add(1);
        if (recorded.failure !== undefined) return { failure: recorded.failure };
        const rebuilt = rebuildResponse(txn, recorded, node.state.compactedRevision);
        refuseOutdated(node, context);
        return rebuilt === undefined ? { forgotten: true } : answerWrite(rebuilt, context, recorded.revision);
      }
      const withheld = valueOf(result.outcome);
      if (withheld.op !== "withheld") throw new RpcError(rpcStatus.unimplemented, "the leader has no client sessions");
      if (withheld.reason === WithheldReason.FORGOTTEN) return { forgotten: true };
      // This member was upgraded after the session was opened. Another member knows the outcome.
      if (withheld.reason === WithheldReason.DUPLICATE && recorded === "forgotten")
        throw toRpcError(loopErrors.timeout);
      // The leader was new, or the earlier attempt was denied or never appended.
    }
    throw toRpcError(loopErrors.noLeader);
  };

  return [
    unary(Sessions.Open, async (_request, context) => {
      // 53 random bits, so that a restored store does not give out an ID that a client still holds.
      const id = (node.random32() >>> 11) * 2 ** 32 + node.random32();
      await node.proposeGrowth({ openSession: { id, user: node.tokens.of(context).user } });
      return { session: id };
    }),
    writeMethod(node, { method: Sessions.Txn, spanName: "store.txn" }, async (request, call) => {
      const txn = sessionTxnOf(request);
      refuse(checkTxn(txn, node.options));
      const { session, sequence, lowestOpen } = request;
      if (!Number.isSafeInteger(session) || !Number.isSafeInteger(sequence) || lowestOpen > sequence)
        throw new RpcError(
          rpcStatus.invalidArgument,
          "session and sequence must be below 2^53, and lowest_open at most sequence",
        );
      if (!isReadOnlyTxn(txn)) return write(request, call);
      return readTxn(node, txn, call.context, (parts) => answers.answer(inSessionResponse(parts), call.context));
    }),
  ];
}
