// The calls of `keelson/client`, on the data of rpcs.ts.
import { connect } from "@keelson/client";
import type { Operation } from "./timing.ts";

export function clientOperations(endpoint: string): {
  readonly operations: readonly Operation[];
  readonly close: () => void;
} {
  const store = connect({ endpoints: [endpoint] });
  const key = (id: number): string => `client/${id}`;
  const put = (id: number): Promise<unknown> => store.put(key(id), "value");
  const watch = async (id: number): Promise<void> => {
    const changes = store.watch(key(id));
    await put(id);
    for await (const change of changes) if (change.key === key(id)) break;
  };
  const calls: readonly Operation[] = [
    { name: "put", call: put },
    { name: "get", before: put, call: (id) => store.get(key(id)) },
    { name: "swap", call: (id) => store.swap(key(id), "value", 0) },
    { name: "delete", before: put, call: (id) => store.delete(key(id)) },
    { name: "list", call: () => store.list("data/", { encoding: "bytes" }) },
    { name: "watch one put", call: watch },
    { name: "lease, revoke", call: async () => (await store.lease({ ttlSeconds: 60 })).revoke() },
    { name: "lock, release", call: async (id) => (await store.lock(key(id))).release() },
    { name: "campaign, resign", call: async (id) => (await store.campaign(key(id), "me")).resign() },
  ];
  return {
    operations: calls.map((operation) => ({ ...operation, name: `keelson/client: ${operation.name}` })),
    close: () => store.close(),
  };
}
