// Fills a cluster with keys that have random values, in large transactions.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { must, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { BenchCluster } from "./cluster.ts";
import { callUnary, framed, openSession } from "./grpc-call.ts";

export type KeySet = {
  readonly prefix: string;
  readonly keys: number;
  readonly valueBytes: number;
  readonly lease: bigint;
};

const { KV } = etcdserverpb;
const txnKeysMax = 125;
const txnBytesMax = 1_000_000;
const txnsInFlight = 4;
const attemptsMax = 100;

/** Writes through each member in turn, so that none falls behind. A follower of etcd that does may never catch up. */
export async function fill({ members }: BenchCluster, { prefix, keys, valueBytes, lease }: KeySet): Promise<void> {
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
