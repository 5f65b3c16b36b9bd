// Reads the values that a write needs before it is proposed, where damage to one of them may be beyond repair.
//
// Once a write is committed, every replay must give it the same outcome. So a member that cannot read a value which the write
// compares or keeps can only stop. Before that, the damage fails this one request, and nothing has changed.
import { emptyBytes } from "@keelson/base";
import type { RpcCallContext } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { loopErrors, toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";

const { CompareTarget, RangeRequest, RequestOp } = etcdserverpb;
const noRange = RangeRequest.decode(emptyBytes);
const noOperation = RequestOp.decode(emptyBytes);

type Write = Partial<etcdserverpb.RequestOp>;

/** Undefined if there is nothing to wait for. Throws or rejects with DamageError. */
export function checkWriteReads(node: StoreNode, write: Write, context: RpcCallContext): Promise<void> | undefined {
  if (!readsValues(write) || !(node.isAlone() || node.options.valueRepairs?.hasDamage === true)) return undefined;
  const txn = { compare: [], success: readsOf(write), failure: [] };
  const begin = (): ReturnType<StoreNode["state"]["readTxnSteps"]> =>
    node.state.readTxnSteps(txn, node.admission.roomBytes);
  const abandoned = { ok: false, error: loopErrors.callerGone } as const;
  const firstTry = begin();
  if (firstTry.next().done === true) return undefined;
  // A long read starts again in its turn, so that it holds no memory while it waits.
  firstTry.return(abandoned);
  return node.admission.scan(context, async () => {
    const steps = begin();
    try {
      do await node.admission.turns.next();
      while (!context.cancelled && steps.next().done !== true);
    } finally {
      steps.return(abandoned);
    }
    if (context.cancelled) throw toRpcError(loopErrors.callerGone);
  });
}

function readsValues({ requestPut, requestDeleteRange, requestRange, requestTxn }: Write): boolean {
  if (requestPut !== undefined) return requestPut.prevKv || requestPut.ignoreValue;
  if (requestTxn === undefined) return requestRange !== undefined || requestDeleteRange?.prevKv === true;
  const { compare, success, failure } = requestTxn;
  return (
    compare.some(({ target }) => target === CompareTarget.VALUE) ||
    success.some(readsValues) ||
    failure.some(readsValues)
  );
}

/** The operations that read the same values, and change nothing. */
function readsOf(write: Write): etcdserverpb.RequestOp[] {
  if (!readsValues(write)) return [];
  const { requestPut, requestDeleteRange, requestRange, requestTxn } = write;
  if (requestTxn !== undefined) {
    const { compare, success, failure } = requestTxn;
    const branches = { success: success.flatMap(readsOf), failure: failure.flatMap(readsOf) };
    return [{ ...noOperation, requestTxn: { compare, ...branches } }];
  }
  const key = (requestPut ?? requestDeleteRange)?.key ?? emptyBytes;
  const rangeEnd = requestDeleteRange?.rangeEnd ?? emptyBytes;
  return [{ ...noOperation, requestRange: requestRange ?? { ...noRange, key, rangeEnd } }];
}
