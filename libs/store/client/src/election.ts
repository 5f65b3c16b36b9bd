// Leader elections, as in Go's concurrency package and `etcdctl elect`: a lock whose key has a value that others can read.
import { checkOptions, type Init } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { CallOptions, Connection } from "./connection.ts";
import { type Data, type Decoded, type Encoding, type Entry, entryDecoder, type ReadOptions } from "./entries.ts";
import { writeKey } from "./key-values.ts";
import { acquire, type Lock, type LockOptions, queueOf } from "./lock.ts";
import { rules } from "./options.ts";
import { readThroughOutage, untilChanged } from "./read-on-change.ts";
import { headerRevision } from "./transaction.ts";

export interface Leadership extends Omit<Lock, "release"> {
  /** Replaces the leader's value without an election. Throws `store.fenced` if the leadership has ended. */
  proclaim(value: Data, options?: CallOptions): Promise<void>;
  /** Lets the next candidate lead. It also succeeds if the leadership was lost. */
  resign(options?: CallOptions): Promise<void>;
}

/** The leader's key and value, with its fencing token. */
export type Leader<T extends Data = string> = Entry<T> & { readonly token: number };

export async function campaign(
  connection: Connection,
  candidate: { readonly name: string; readonly value: Data },
  options?: LockOptions,
): Promise<Leadership> {
  const { release, ...held } = await acquire(connection, candidate, options);
  const { guard, lease } = held;
  return {
    ...held,
    resign: release,
    proclaim: async (value, how) => {
      checkOptions("proclaim", how, rules.signalOnly);
      await connection.run(() =>
        writeKey(connection, { put: guard.key, value, lease }, { guard, signal: how?.signal }),
      );
    },
  };
}

export async function readLeader<E extends Encoding>(
  connection: Connection,
  name: string,
  options: ReadOptions<E> = {},
): Promise<Leader<Decoded<E>> | undefined> {
  return leaderIn(await connection.transact(leaderRequest(name), options), options.encoding);
}

export async function* observeLeader<E extends Encoding>(
  connection: Connection,
  name: string,
  { encoding, signal }: ReadOptions<E> = {},
): AsyncGenerator<Leader<Decoded<E>> | undefined> {
  let reported: { readonly revision: number | undefined } | undefined;
  try {
    for (;;) {
      const response = await readThroughOutage(connection, leaderRequest(name), { signal });
      const leader = leaderIn(response, encoding);
      if (reported === undefined || reported.revision !== leader?.revision) yield leader;
      reported = { revision: leader?.revision };
      await untilChanged(connection, queueOf(name), { revision: headerRevision(response), signal });
    }
  } catch (error) {
    throw connection.explain(error);
  }
}

function leaderRequest(name: string): Init<etcdserverpb.TxnRequest> {
  const oldestKey = { sortTarget: etcdserverpb.SortTarget.CREATE, sortOrder: etcdserverpb.SortOrder.ASCEND, limit: 1 };
  return { success: [{ requestRange: { ...queueOf(name), ...oldestKey } }] };
}

function leaderIn<E extends Encoding>(
  response: etcdserverpb.TxnResponse,
  encoding: E | undefined,
): Leader<Decoded<E>> | undefined {
  const stored = response.responses[0]?.responseRange?.kvs[0];
  return stored && { ...entryDecoder(encoding)(stored), token: stored.createRevision };
}
