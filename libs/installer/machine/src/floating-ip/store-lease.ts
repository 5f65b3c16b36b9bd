// The floating IP's lock: one store key, attached to a store lease. Renewing a store lease writes no revision, so an idle
// cluster stays idle, which a Kubernetes Lease that is renewed every second would not allow.
import { utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import type { OwnMember } from "../store/own-member.ts";
import type { FloatingLease } from "./campaign.ts";
import { leaseTtlSeconds } from "./tenure.ts";

const { KV, Lease } = etcdserverpb;

/** Its value is the holder's name. */
const key = utf8("/keelson/floating-ip");
const bounded = { timeoutMs: 1_000 } as const;
/** `Compare.CompareTarget.CREATE` */
const createRevisionTarget = 1;

export function storeLease(member: OwnMember, holder: string): FloatingLease {
  return {
    isVacant: () => member.call(async (channel) => (await leaseOfKey(channel)) === undefined),
    acquire: () =>
      member.call(async (channel) => {
        const { ID } = await channel.unary(Lease.LeaseGrant, { TTL: leaseTtlSeconds }, bounded);
        const compare = [{ key, target: createRevisionTarget, createRevision: 0 }];
        const success = [{ requestPut: { key, value: utf8(holder), lease: ID } }];
        return (await channel.unary(KV.Txn, { compare, success }, bounded)).succeeded ? ID : undefined;
      }),
    // The linearizable read proves a quorum: a leader that is cut off still answers keep-alives for a moment.
    renew: (id) => member.call(async (channel) => (await keepAlive(channel, id)) && (await leaseOfKey(channel)) === id),
    revoke: (ID) => member.call(async (channel) => void (await channel.unary(Lease.LeaseRevoke, { ID }, bounded))),
  };
}

async function leaseOfKey(channel: RpcChannel): Promise<bigint | undefined> {
  return (await channel.unary(KV.Range, { key }, bounded)).kvs[0]?.lease;
}

async function keepAlive(channel: RpcChannel, ID: bigint): Promise<boolean> {
  const stream = channel.stream(Lease.LeaseKeepAlive, bounded);
  stream.send({ ID });
  stream.end();
  let isAlive = false;
  for await (const { TTL } of stream.responses) isAlive = TTL > 0;
  return isAlive;
}
