// The data of the benchmark: four sets of keys that are each removed at once, and a rest that makes up the size.
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { BenchCluster } from "../store/cluster.ts";
import { fill, type KeySet } from "../store/fill.ts";
import { callOnce } from "../store/grpc-call.ts";

export type DataPlan = {
  readonly bytes: number;
  readonly sets: Readonly<Record<"manyKeys" | "manyLeased" | "manyBytes" | "bytesLeased" | "rest", KeySet>>;
};

/** `revision` is the one at which all of it was there. */
export type LoadedData = DataPlan & { readonly revision: number };

export const dataPrefix = "/bench/data/";

const { KV, Lease } = etcdserverpb;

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
    await fill(cluster, set);
  }
  const { header } = await callOnce(port, KV.Range, { key: utf8("none") });
  return { ...plan, revision: header?.revision ?? 0 };
}
