// A key of the store that one machine holds with a store lease. Renewing a store lease writes no revision, so an idle cluster
// stays idle, which a Kubernetes Lease that is renewed every second would not allow.
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";

const { KV, Lease } = etcdserverpb;

/** `Compare.CompareTarget.CREATE` */
const createRevisionTarget = 1;

type CallOptions = { readonly timeoutMs: number };

/** Creates the key with a new lease, and returns that. Undefined if the key exists. */
export async function lockKey(
  channel: RpcChannel,
  { key, value, ttlSeconds }: { readonly key: Uint8Array; readonly value: Uint8Array; readonly ttlSeconds: number },
  options: CallOptions,
): Promise<bigint | undefined> {
  const { ID } = await channel.unary(Lease.LeaseGrant, { TTL: ttlSeconds }, options);
  const compare = [{ key, target: createRevisionTarget, createRevision: 0 }];
  const success = [{ requestPut: { key, value, lease: ID } }];
  return (await channel.unary(KV.Txn, { compare, success }, options)).succeeded ? ID : undefined;
}

/** Renews a lease. False if it has expired. */
export async function keepAlive(channel: RpcChannel, ID: bigint, options: CallOptions): Promise<boolean> {
  const stream = channel.stream(Lease.LeaseKeepAlive, options);
  stream.send({ ID });
  stream.end();
  let isAlive = false;
  for await (const { TTL } of stream.responses) isAlive = TTL > 0;
  return isAlive;
}
