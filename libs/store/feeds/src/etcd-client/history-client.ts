// The store's history beyond the etcd API: causes of revisions, holds and erasures. Only Keelson's store serves it.
import { AppError, utf8 } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";
import { erasuresPrefix, etcdserverpb, storepb } from "@keelson/wire";
import { causeMetadata, encodeCause, type WriteCause } from "../cause.ts";
import type { Endpoints } from "./endpoints.ts";

/** `scan` and `revisions` throw AppError `store.no-history` if the store does not serve them. */
export interface HistoryClient {
  /** The next revisions after `after`, without values. */
  scan(after: number): Promise<storepb.ScanResponse>;
  /** Those of the revisions that are still kept, in the given order. Values are as stored, and may be encrypted. */
  revisions(revisions: readonly number[]): Promise<readonly storepb.StoredRevision[]>;
  /** Makes the store overwrite the earlier values of `key` with `replacement`. */
  erase(key: string, replacement: Uint8Array, cause: WriteCause): Promise<void>;
  /** Writes a value that is never encrypted, because the store reads it. False if the key exists. */
  createPlain(key: string, value: Uint8Array, cause: WriteCause): Promise<boolean>;
}

/** The store's limit, and a size that keeps a response small. */
const revisionsPerRequest = 64;
const bytesPerResponse = 2 * 1024 * 1024;

export function createHistoryClient(endpoints: Endpoints, createPlain: HistoryClient["createPlain"]): HistoryClient {
  return {
    createPlain,
    scan: (after) =>
      endpoints.call((channel, { timeoutMs }) =>
        channel.unary(storepb.History.Scan, { after }, { timeoutMs }).catch(explainUnimplemented),
      ),
    revisions: async (wanted) => {
      const found: storepb.StoredRevision[] = [];
      for (let next = 0; next < wanted.length;) {
        const request = { revisions: wanted.slice(next, next + revisionsPerRequest), bytesMax: bytesPerResponse };
        const { revisions, remaining } = await endpoints.call((channel, { timeoutMs }) =>
          channel.unary(storepb.History.Revisions, request, { timeoutMs }).catch(explainUnimplemented),
        );
        found.push(...revisions);
        next += Math.max(1, request.revisions.length - remaining);
      }
      return found;
    },
    erase: async (key, value, cause) => {
      const request = { key: utf8(erasuresPrefix + key), value };
      const metadata = { [causeMetadata]: encodeCause(cause) };
      await endpoints.call((channel, { timeoutMs }) =>
        channel.unary(etcdserverpb.KV.Put, request, { timeoutMs, metadata }),
      );
    },
  };
}

function explainUnimplemented(error: unknown): never {
  if (!(error instanceof RpcError) || error.status !== rpcStatus.unimplemented) throw error;
  throw new AppError("store.no-history", "the store is etcd, or a release of Keelson without the history API", {
    cause: error,
  });
}
