// Counts applied operations under etcd's metric names. As in etcd, entries from all members count, and so do the
// operations inside transactions.
import type { ApplyResponse } from "@keelson/etcd";
import type { Init } from "@keelson/base";
import type { Metrics } from "@keelson/ports";
import type { etcdserverpb } from "@keelson/wire";

/** Returns the function that counts one successfully applied command. */
export function createApplyCounter(metrics: Metrics): (response: ApplyResponse) => void {
  const puts = metrics.counter("etcd_mvcc_put_total", "Puts applied.");
  const deletes = metrics.counter("etcd_mvcc_delete_total", "Keys deleted.");
  const txns = metrics.counter("etcd_mvcc_txn_total", "Transactions applied.");
  const granted = metrics.counter("etcd_debugging_lease_granted_total", "Leases granted.");
  const revoked = metrics.counter("etcd_debugging_lease_revoked_total", "Leases revoked or expired.");
  const renewed = metrics.counter("etcd_debugging_lease_renewed_total", "Leases renewed.");
  const countOperations = (txn: Init<etcdserverpb.TxnResponse>): void => {
    for (const op of txn.responses ?? []) {
      if (op instanceof Uint8Array) continue;
      if (op.responsePut !== undefined) puts.add(1);
      else if (op.responseDeleteRange instanceof Uint8Array) continue;
      else if (op.responseDeleteRange !== undefined) deletes.add(op.responseDeleteRange.deleted ?? 0);
      else if (op.responseTxn !== undefined && !(op.responseTxn instanceof Uint8Array)) countOperations(op.responseTxn);
    }
  };
  return (response) => {
    switch (response.op) {
      case "put":
        return puts.add(1);
      case "deleteRange":
        return deletes.add(response.message.deleted ?? 0);
      case "txn":
        txns.add(1);
        return countOperations(response.message);
      case "leaseGrant":
        return granted.add(1);
      case "leaseRevoke":
        return revoked.add(1);
      case "leaseExpire":
        return revoked.add(response.expired ? 1 : 0);
      case "leaseRenew":
        return renewed.add(response.ttls.filter((ttl) => ttl > 0).length);
      default:
    }
  };
}
