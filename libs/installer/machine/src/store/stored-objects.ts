// Reads API objects from one store member as they are stored. The reads are serializable, so they need no quorum.
import { concatBytes, prefixEnd, utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import type { StoredValue } from "@keelson/service-apiserver/check-files";
import { etcdserverpb } from "@keelson/wire";

const pageSize = 200;
const pageTimeoutMs = 30_000;

/** Yields the objects whose keys begin with `/registry/` and `below`. */
export async function* storedObjects(channel: RpcChannel, below = ""): AsyncIterable<StoredValue> {
  const prefix = utf8(`/registry/${below}`);
  const range = { rangeEnd: prefixEnd(prefix), limit: pageSize, serializable: true };
  for (let key = prefix; ;) {
    const { kvs, more } = await channel.unary(etcdserverpb.KV.Range, { ...range, key }, { timeoutMs: pageTimeoutMs });
    yield* kvs;
    const last = kvs.at(-1);
    if (!more || last === undefined) return;
    key = concatBytes([last.key, Uint8Array.of(0)]);
  }
}
