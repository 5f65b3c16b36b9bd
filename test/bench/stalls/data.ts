// The data of the benchmark: four sets of keys that are each removed at once, and a rest that makes up the size.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { must, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { BenchCluster } from "../store/cluster.ts";
import { callOnce, callUnary, framed, openSession } from "../store/grpc-call.ts";

export type KeySet = {
  readonly prefix: string;
  readonly keys: number;
  readonly valueBytes: number;
  readonly lease: bigint;
};

export type DataPlan = {
  readonly bytes: number;
  readonly sets: Readonly<Record<"manyKeys" | "manyLeased" | "manyBytes" | "bytesLeased" | "rest", KeySet>>;
};

/** `revision` is the one at which all of it was there. */
export type LoadedData = DataPlan & { readonly revision: number };

export const dataPrefix = "/bench/data/";

const { KV, Lease } = etcdserverpb;
const txnKeysMax = 125;
const txnBytesMax = 1_000_000;
const txnsInFlight = 4;
const attemptsMax = 100;

/** Values just below 1 KiB are the worst for a delete, because the store keeps them within the keys' rows. */
export function planData(bytes: number, keys: number): DataPlan {
  const set = (name: string, count: number, valueBytes: number, lease = 0n): KeySet => {
    return { prefix: `${dataPrefix}${name}/`, keys: Math.max(1, Math.round(count)), valueBytes, lease };
  };
  const tenth = bytes / 10;
  const sets = {
    manyKeys: set("many-keys", keys, 100),
    manyLeased: set("many-leased", keys, 100, 1n),
    manyBytes: set("many-bytes", tenth / 1_000, 1_000),
    bytesLeased: set("bytes-leased", tenth / 500_000, 500_000, 2n),
    rest: set("rest", (bytes - 2 * tenth - 2 * keys * 100) / 8_000, 8_000),
  };
  return { bytes: Object.values(sets).reduce((sum, one) => sum + one.keys * one.valueBytes, 0), sets };
}

export async function loadData(cluster: BenchCluster, plan: DataPlan): Promise<LoadedData> {
  const { clientPort: port } = await cluster.leader();
  for (const set of Object.values(plan.sets)) {
    process.stderr.write(`loading ${set.keys} keys of ${set.valueBytes} bytes\n`);
    if (set.lease !== 0n) await callOnce(port, Lease.LeaseGrant, { ID: set.lease, TTL: 86_400 });
    await loadSet(cluster, set);
  }
  const { header } = await callOnce(port, KV.Range, { key: utf8("none") });
  return { ...plan, revision: header?.revision ?? 0 };
}

/** Writes through each member in turn, so that none falls behind. A follower of etcd that does may never catch up. */
async function loadSet({ members }: BenchCluster, { prefix, keys, valueBytes, lease }: KeySet): Promise<void> {
  const perTxn = Math.min(txnKeysMax, Math.floor(txnBytesMax / valueBytes));
  let next = 0;
  const worker = async (): Promise<void> => {
    const sessions = members.map(({ clientPort }) => openSession(clientPort));
    for (let first = next; first < keys; first = next) {
      next += perTxn;
      const session = must(sessions[(first / perTxn) % sessions.length], "each member has a session");
      const random = randomBytes(perTxn * valueBytes);
      const success = Array.from({ length: Math.min(perTxn, keys - first) }, (_, i) => {
        const value = random.subarray(i * valueBytes, (i + 1) * valueBytes);
        return { requestPut: { key: utf8(`${prefix}${String(first + i).padStart(9, "0")}`), value, lease } };
      });
      const body = framed(KV.Txn.encodeRequest({ success }));
      for (let attempt = 1; ; attempt++) {
        try {
          await callUnary(session, KV.Txn.path, body, 60_000);
          break;
        } catch (error) {
          if (attempt === attemptsMax) throw error;
          await sleep(500); // a disk that cannot follow costs a leader its place for a moment
        }
      }
    }
    for (const session of sessions) session.destroy();
  };
  await Promise.all(Array.from({ length: txnsInFlight }, worker));
}
