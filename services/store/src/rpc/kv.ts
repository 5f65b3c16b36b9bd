// etcdserverpb.KV: reads from local state behind the read barrier, writes through the log.
import { must } from "@keelson/base";
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkRangeStream,
  checkTxn,
  etcdErrors,
  isReadOnlyTxn,
  isSerializableTxn,
  type Outcome,
  type PartialResponse,
} from "@keelson/etcd";
import { streaming, unary, type RpcCallContext, type RpcRegistration, type RpcSink } from "@keelson/ports";
import { type Answer, PiecewiseAnswers } from "../member/piecewise-answers.ts";
import { encodeRangeStreamResponse } from "../member/range-answer.ts";
import { RangeReader } from "../member/range-reader.ts";
import { deleteParts, putParts, type ResponsePart, txnParts } from "../member/response-parts.ts";
import { pieceBufferBytes, rangeStreamFirstKeys } from "../member/limits.ts";
import type { LaneTicket } from "../member/admission/fair-lane.ts";
import { sliceBytesMax, sliceKeysMax } from "../member/admission/limits.ts";
import type { StoreNode } from "../member/store-node.ts";
import { taken } from "../member/stalled-readers.ts";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import { isDiskFull } from "@keelson/replication";
import { etcdserverpb } from "@keelson/wire";
import { writeMethod } from "./client-write.ts";
import { appliedResponse, messageOf, refuse, valueOf } from "./outcome.ts";
import { checkWriteReads } from "./write-reads.ts";

const { KV, CompactionResponse } = etcdserverpb;

export function kvService(node: StoreNode): RpcRegistration[] {
  const { state, admission } = node;
  const reader = new RangeReader({ state, admission, clock: node.options.clock, header: () => node.headers.at() });
  const answers = new PiecewiseAnswers({ state, admission, clock: node.options.clock });
  return [
    unary(KV.Range, async (request, context) => {
      refuse(checkRange(request));
      if (!request.serializable) await node.barrier.wait();
      if (admission.answers.cost > 0) await admission.beforeRead(context);
      return reader.read(request, context);
    }),
    streaming(KV.RangeStream, async (requests, sink, context) => {
      for await (const request of requests) await streamRange(node, request, { sink, context });
    }),
    writeMethod(node, { method: KV.Put, spanName: "store.put" }, async (request, { context, actor, cause, traced }) => {
      refuse(checkPut(request));
      const checking = checkWriteReads(node, { requestPut: request }, context);
      if (checking !== undefined) await checking;
      const result = await traced(node.proposeGrowth({ put: request, cause, actor }));
      const parts = putParts(appliedResponse("put", result), node.headers.at(result.revision));
      return answers.answerWrite(parts, context, result.revision);
    }),
    writeMethod(node, { method: KV.DeleteRange, spanName: "store.delete" }, async (request, write) => {
      const { context, actor, cause, traced } = write;
      refuse(checkDeleteRange(request));
      const checking = checkWriteReads(node, { requestDeleteRange: request }, context);
      if (checking !== undefined) await checking;
      const result = await traced(node.proposer.propose({ deleteRange: request, cause, actor }));
      const parts = deleteParts(appliedResponse("deleteRange", result), node.headers.at(result.revision));
      return answers.answerWrite(parts, context, result.revision);
    }),
    writeMethod(node, { method: KV.Txn, spanName: "store.txn" }, async (request, { context, actor, cause, traced }) => {
      refuse(checkTxn(request, node.options));
      if (isReadOnlyTxn(request)) return readTxn(node, request, context, (parts) => answers.answer(parts, context));
      const checking = checkWriteReads(node, { requestTxn: request }, context);
      if (checking !== undefined) await checking;
      const proposal = { txn: request, cause, actor };
      const result = await traced(txnGrows(request) ? node.proposeGrowth(proposal) : node.proposer.propose(proposal));
      const parts = txnParts(appliedResponse("txn", result), node.headers.at(result.revision));
      return answers.answerWrite(parts, context, result.revision);
    }),
    unary(KV.Compact, async (request) => {
      const result = await node.proposer.propose({ compaction: request });
      const message = messageOf("compaction", result);
      if (request.physical) {
        if (node.archive !== undefined) await node.archive.compactedArchived();
        await node.sweep.finished();
        await node.state.flush().catch((error: unknown) => {
          throw isDiskFull(error) ? toRpcError(loopErrors.noSpace) : error;
        });
      }
      return CompactionResponse.encode({ ...message, header: node.headers.at(result.revision) });
    }),
  ];
}

/** Runs a transaction without writes. `answer` gets its response in the turn in which the last step ends. */
export async function readTxn(
  node: StoreNode,
  request: etcdserverpb.TxnRequest,
  context: RpcCallContext,
  answer: (parts: readonly ResponsePart[]) => Answer | Promise<Answer>,
): Promise<Answer> {
  const { admission } = node;
  if (!isSerializableTxn(request)) await node.barrier.wait();
  const header = node.headers.at();
  const roomBytes = Math.max(0, Math.min(admission.roomBytes, pieceBufferBytes));
  const steps = node.state.readTxnSteps(request, roomBytes);
  const finish = (outcome: Outcome<PartialResponse<etcdserverpb.TxnResponse>>): Answer | Promise<Answer> => {
    const response = valueOf(outcome);
    refuseOutdated(node, context);
    return answer(must(txnParts(response, header), "without writes, every read can be repeated"));
  };
  const first = steps.next();
  if (first.done === true) return finish(first.value);
  const release = admission.reserve(roomBytes);
  let ticket: LaneTicket | undefined;
  try {
    ticket = await admission.enter(admission.scans, context, 1);
    for (;;) {
      await admission.turns.next();
      if (context.cancelled) throw toRpcError(loopErrors.callerGone);
      const step = steps.next();
      // Not awaited: the answer may need a scan of its own, so this one must end first.
      if (step.done === true) return finish(step.value);
    }
  } finally {
    steps.return({ ok: false, error: loopErrors.callerGone });
    if (ticket !== undefined) admission.scans.leave(ticket);
    release();
  }
}

/** Discards a read during which users or roles changed, because it may now be forbidden. */
export function refuseOutdated(node: StoreNode, context: RpcCallContext): void {
  const { auth } = node.state;
  if (auth.enabled && node.tokens.of(context).revision !== auth.revision) refuse(etcdErrors.authOldRevision);
}

/** True when any branch puts. A transaction that only deletes is allowed when the quota is exceeded. */
export function txnGrows(txn: etcdserverpb.TxnRequest): boolean {
  return txn.success.some(grows) || txn.failure.some(grows);
}

function grows({ requestPut, requestTxn }: etcdserverpb.RequestOp): boolean {
  return requestPut !== undefined || (requestTxn !== undefined && txnGrows(requestTxn));
}

type StreamEnds = {
  readonly sink: RpcSink<etcdserverpb.RangeStreamResponse>;
  readonly context: RpcCallContext;
};

/**
 * Sends a range in chunks at one revision; header, more and count come with the last one. The number of keys per
 * chunk grows from few, so that the first answer comes soon; each slice is read in a turn of its own, and none
 * before the client has taken what came before.
 */
async function streamRange(
  node: StoreNode,
  request: etcdserverpb.RangeRequest,
  { sink, context }: StreamEnds,
): Promise<void> {
  refuse(checkRangeStream(request));
  if (!request.serializable) await node.barrier.wait();
  const { admission } = node;
  await admission.awaitRoom(context, sliceBytesMax);
  refuseOutdated(node, context);
  const header = node.headers.at();
  const pinned = valueOf(node.state.pin(request.revision));
  const send = async (bytes: Uint8Array): Promise<void> => {
    if (!sink.send(bytes)) await taken(sink, node.options.clock);
  };
  try {
    let keys = rangeStreamFirstKeys;
    const chunk: Uint8Array[] = [];
    let bytes = 0;
    for (const outcome of pinned.slices(request)) {
      const { kvs, isLast, more, count } = valueOf(outcome);
      for (const kv of kvs) {
        // A chunk is sent only once another key follows, so the last message has keys too.
        if (chunk.length >= keys || (chunk.length > 0 && bytes + kv.length > sliceBytesMax)) {
          await send(encodeRangeStreamResponse(chunk.splice(0), undefined));
          keys = Math.min(keys * 2, sliceKeysMax);
          bytes = 0;
        }
        chunk.push(kv);
        bytes += kv.length;
      }
      if (context.cancelled) return;
      if (isLast) await send(encodeRangeStreamResponse(chunk, { header, more, count }));
      else await admission.turns.next();
    }
  } finally {
    pinned.release();
  }
}
