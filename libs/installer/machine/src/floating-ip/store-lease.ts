// The floating IP's lock: one store key, attached to a store lease.
import { utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { keepAlive, lockKey } from "../store/leased-key.ts";
import type { OwnMember } from "../store/own-member.ts";
import type { FloatingLease } from "./campaign.ts";
import { leaseTtlSeconds } from "./tenure.ts";

const { KV, Lease } = etcdserverpb;

/** Its value is the holder's name. */
const key = utf8("/keelson/floating-ip");
const bounded = { timeoutMs: 1_000 } as const;

export function storeLease(member: OwnMember, holder: string): FloatingLease {
  return {
    isVacant: () => member.call(async (channel) => (await leaseOfKey(channel)) === undefined),
    acquire: () =>
      member.call((channel) => lockKey(channel, { key, value: utf8(holder), ttlSeconds: leaseTtlSeconds }, bounded)),
    // The linearizable read proves a quorum: a leader that is cut off still answers keep-alives for a moment.
    renew: (id) =>
      member.call(async (channel) => (await keepAlive(channel, id, bounded)) && (await leaseOfKey(channel)) === id),
    revoke: (ID) => member.call(async (channel) => void (await channel.unary(Lease.LeaseRevoke, { ID }, bounded))),
  };
}

async function leaseOfKey(channel: RpcChannel): Promise<bigint | undefined> {
  return (await channel.unary(KV.Range, { key }, bounded)).kvs[0]?.lease;
}
