// The history that a watch follows. A store that is restored without a bump of its revision, or forced to become a new cluster,
// can repeat revisions with other contents. A watch that went on there would miss changes, so it ends as after a compaction.
import { AppError } from "@keelson/base";
import { etcdserverpb, storepb } from "@keelson/wire";
import { type CallOptions, type Connection, isTransient } from "./connection.ts";
import type { KeyRange } from "./entries.ts";
import { headerRevision } from "./transaction.ts";

export type Origin = {
  /** The store's lineage ID. Undefined on etcd, and if the user may not read it. */
  readonly lineage: string | undefined;
  /** A revision that the store has reached. */
  readonly revision: number;
};

/** Reading the watched range itself also checks the user's permission for it, and replaces an expired token. */
export async function readOrigin(connection: Connection, range: KeyRange, options: CallOptions): Promise<Origin> {
  const [response, lineage] = await Promise.all([
    connection.repeat(etcdserverpb.KV.Range, { ...range, countOnly: true }, options),
    readLineage(connection, options),
  ]);
  return { lineage, revision: headerRevision(response) };
}

/** Throws `store.compacted` unless `now` continues the history of `known`. */
export function requireSameHistory(known: Origin, now: Origin): void {
  // A store that has only just started may not have drawn its ID yet.
  const isOtherStore = Boolean(known.lineage) && now.lineage !== undefined && now.lineage !== known.lineage;
  if (isOtherStore || now.revision < known.revision)
    throw new AppError("store.compacted", `the store was restored or replaced after revision ${known.revision}`);
}

async function readLineage(connection: Connection, options: CallOptions): Promise<string | undefined> {
  try {
    // No revision follows this one, so the response only describes the store.
    return (await connection.repeat(storepb.History.Scan, { after: Number.MAX_SAFE_INTEGER }, options)).lineageId;
  } catch (error) {
    if (error instanceof AppError && !isTransient(error)) return undefined;
    throw error;
  }
}
