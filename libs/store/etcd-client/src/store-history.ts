// The store's history beyond the etcd API: causes of revisions, holds and erasures. Only Keelson's store serves it.
import { AppError, keyAfter, must, utf8 } from "@keelson/base";
import { rpcStatus } from "@keelson/ports";
import { erasuresPrefix, etcdserverpb, storepb } from "@keelson/wire";
import { causeMetadata, encodeCause, type WriteCause } from "./cause.ts";
import type { Endpoints } from "./endpoints.ts";
import { compactedText, hasStatus } from "./store-errors.ts";
import type { StoreEntry, StoreRange, StoreRangeOptions } from "./etcd-client.ts";

/** With `archived`, a read continues beyond the compacted revision. A store without an archive ignores it. */
export type HistoryReadOptions = { readonly archived?: boolean };

/** A key that ends in `/` stands for all keys below it. Members of release 0.8 and earlier ignore such an erasure. */
export type KeyErasure = { readonly key: string; readonly replacement: Uint8Array };

/** `scan` and `revisions` throw AppError `store.no-history` if the store does not serve them. */
export interface StoreHistory {
  /** The next revisions after `after`, without values. */
  scan(after: number, options?: HistoryReadOptions & { readonly until?: number }): Promise<storepb.ScanResponse>;
  /**
   * Those of the revisions that are still kept, in the given order. Values are as stored, and may be encrypted. With
   * `asOf`, the read needs no quorum, and may miss erasures after that revision.
   */
  revisions(
    revisions: readonly number[],
    options?: HistoryReadOptions & { readonly asOf?: number },
  ): Promise<readonly storepb.StoredRevision[]>;
  /**
   * Like the etcd API's, at a revision that may be archived. The result is not counted. Throws AppError
   * `store.compacted` if the archive does not have the revision either, or if there is no archive.
   */
  range?(from: Uint8Array, end: Uint8Array, options: StoreRangeOptions): Promise<StoreRange>;
  /** How far back one member's history reaches; undefined if the store is etcd. */
  status?(): Promise<storepb.HistoryStatusResponse | undefined>;
  /** Makes every member overwrite the earlier values of these keys. Resolves with the revision of the last erasure. */
  erase(erasures: readonly KeyErasure[], cause: WriteCause): Promise<number>;
  /** The places that may still have a value of the erasures up to this revision. */
  pendingErasure(revision: number): Promise<readonly storepb.PendingErasure[]>;
  /** Writes a value that is never encrypted, because the store reads it. False if the key exists. */
  createPlain(key: string, value: Uint8Array, cause: WriteCause): Promise<boolean>;
}

/** The store's limit, and a size that keeps a response small. */
const revisionsPerRequest = 64;
const bytesPerResponse = 2 * 1024 * 1024;
/** The default of --max-txn-ops. */
const erasuresPerRequest = 128;

export function createStoreHistory(endpoints: Endpoints, createPlain: StoreHistory["createPlain"]): StoreHistory {
  return {
    createPlain,
    scan: (after, { archived = false, until = 0 } = {}) =>
      endpoints.unary(storepb.History.Scan, { after, archived, until }).catch(explainUnimplemented),
    range: (from, end, options) => readArchived(endpoints, { from, end }, options),
    status: () => endpoints.unary(storepb.History.Status, {}).catch(requireUnimplemented),
    revisions: async (wanted, { archived = false, asOf = 0 } = {}) => {
      const found: storepb.StoredRevision[] = [];
      for (let next = 0; next < wanted.length;) {
        const batch = wanted.slice(next, next + revisionsPerRequest);
        const request = { revisions: batch, bytesMax: bytesPerResponse, archived, asOf };
        const { revisions, remaining } = await endpoints
          .unary(storepb.History.Revisions, request)
          .catch(explainUnimplemented);
        found.push(...revisions);
        next += Math.max(1, batch.length - remaining);
      }
      return found;
    },
    erase: async (erasures, cause) => {
      const metadata = { [causeMetadata]: encodeCause(cause) };
      let revision = 0;
      for (let next = 0; next < erasures.length; next += erasuresPerRequest) {
        const success = erasures
          .slice(next, next + erasuresPerRequest)
          .map(({ key, replacement }) => ({ requestPut: { key: utf8(erasuresPrefix + key), value: replacement } }));
        // Erasing twice is harmless, so a request whose response is lost can be repeated.
        const { header } = await endpoints.call((channel, { timeoutMs }) =>
          channel.unary(etcdserverpb.KV.Txn, { success }, { timeoutMs, metadata }),
        );
        revision = must(header, "a response has a header").revision;
      }
      return revision;
    },
    pendingErasure: async (revision) => {
      const answer = await endpoints.unary(storepb.History.Erasure, { revision }).catch(requireUnimplemented);
      const reason = "a member runs an earlier release, which cannot confirm an erasure";
      return answer?.pending ?? [{ place: "the store", reason, isStuck: true }];
    },
  };
}

async function readArchived(
  endpoints: Endpoints,
  { from, end }: { readonly from: Uint8Array; readonly end: Uint8Array },
  { revision = 0, limit = 0, keysOnly = false, mayEndEarly = false }: StoreRangeOptions,
): Promise<StoreRange> {
  const entries: StoreEntry[] = [];
  // The store chooses the size of a response.
  for (let key = from; ;) {
    const request = { key, rangeEnd: end, revision, limit: limit && limit - entries.length, keysOnly };
    const { kvs, more } = await endpoints.unary(storepb.History.Range, request).catch((cause: unknown) => {
      requireUnimplemented(cause);
      throw new AppError("store.compacted", compactedText, { cause });
    });
    for (const kv of kvs) entries.push(kv);
    const last = kvs.at(-1);
    if (!more || last === undefined || entries.length === limit || mayEndEarly)
      return { entries, count: entries.length + (more ? 1 : 0), isUncounted: true, revision };
    key = keyAfter(last.key);
  }
}

/** Throws `error`, unless it says that the store lacks the method. */
function requireUnimplemented(error: unknown): undefined {
  if (!hasStatus(error, rpcStatus.unimplemented)) throw error;
}

function explainUnimplemented(cause: unknown): never {
  requireUnimplemented(cause);
  throw new AppError("store.no-history", "the store is etcd, or a release of Keelson without the history API", {
    cause,
  });
}
