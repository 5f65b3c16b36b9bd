// The duplicate key check of a transaction's branch: no key is put twice, and no key is put that a delete of the branch
// covers. Nested transactions count with both branches, which exclude each other. Deletes are compared with their
// literal range_end, so one that ends at "\0" (everything above) covers nothing here; and a nested put is compared with
// deletes of its own and earlier nested transactions only. Both as in etcd.
import { byteString } from "@keelson/base";
import type { etcdserverpb } from "@keelson/wire";
import type { EtcdError } from "./contract.ts";
import { etcdErrors } from "./errors.ts";

/** Keys as byte strings: [from, to), or one key when `to` is undefined. */
interface Deleted {
  readonly from: string;
  readonly to: string | undefined;
}

interface Touched {
  readonly puts: Set<string>;
  readonly deletes: Deleted[];
}

type Ops = readonly etcdserverpb.RequestOp[];

export function checkOverlap(ops: Ops): EtcdError | undefined {
  if (ops.length < 2 && ops[0]?.requestTxn === undefined) return undefined; // one operation cannot overlap
  return touchedBy(ops) === undefined ? etcdErrors.duplicateKey : undefined;
}

/** Undefined when a key is given twice. */
function touchedBy(ops: Ops): Touched | undefined {
  const puts = new Set<string>();
  const deletes = ops.flatMap((op) => (op.requestDeleteRange === undefined ? [] : [deletedBy(op.requestDeleteRange)]));
  const addPut = (key: string): boolean => {
    if (puts.has(key) || covered(deletes, key)) return false;
    puts.add(key);
    return true;
  };
  for (const { requestTxn } of ops) {
    if (requestTxn === undefined) continue;
    const success = touchedBy(requestTxn.success);
    const failure = success && touchedBy(requestTxn.failure);
    if (success === undefined || failure === undefined) return undefined;
    for (const key of new Set([...success.puts, ...failure.puts])) if (!addPut(key)) return undefined;
    deletes.push(...success.deletes, ...failure.deletes);
  }
  for (const { requestPut } of ops) {
    if (requestPut === undefined) continue;
    if (!addPut(byteString(requestPut.key))) return undefined;
  }
  return { puts, deletes };
}

function deletedBy(request: etcdserverpb.DeleteRangeRequest): Deleted {
  const to = request.rangeEnd.length === 0 ? undefined : byteString(request.rangeEnd);
  return { from: byteString(request.key), to };
}

function covered(deletes: readonly Deleted[], key: string): boolean {
  return deletes.some(({ from, to }) => (to === undefined ? key === from : key >= from && key < to));
}
