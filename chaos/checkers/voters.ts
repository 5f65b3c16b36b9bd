// Checks that a store is whole: each member is a voter and nobody else is listed, no alarm is raised, and all members have the
// same hash at a current revision.
import { messageOf, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { StoreAccess } from "../traffic/history.ts";

const { Cluster, KV, Maintenance } = etcdserverpb;
const options = { timeoutMs: 1_000 };

export type Voters =
  | { readonly areEqual: true; readonly ids: ReadonlyMap<string, bigint> }
  | { readonly areEqual: false; readonly problem: string };

export async function compareVoters(store: StoreAccess): Promise<Voters> {
  const ids = new Map<string, bigint>();
  const hashes = new Set<number>();
  let revision: number | undefined;
  for (const name of store.names) {
    try {
      const channel = store.channel(name);
      const { header } = await channel.unary(KV.Range, { key: utf8("chaos/none") }, options);
      const { members } = await channel.unary(Cluster.MemberList, { linearizable: true }, options);
      const own = members.find(({ ID }) => ID === header?.memberId);
      if (own?.name !== name || own.isLearner) return unequal(`${name} is no voter`);
      if (members.length !== store.names.length) return unequal(`${name} lists ${members.length} members`);
      const { alarms } = await channel.unary(Maintenance.Alarm, {}, options);
      if (alarms.length > 0) return unequal("an alarm is raised");
      ids.set(name, own.ID);
      revision ??= header?.revision ?? 0;
      hashes.add((await channel.unary(Maintenance.HashKV, { revision }, options)).hash);
    } catch (error) {
      return unequal(`${name} does not answer: ${messageOf(error)}`);
    }
  }
  return hashes.size === 1 ? { areEqual: true, ids } : unequal("the hashes differ");
}

function unequal(problem: string): Voters {
  return { areEqual: false, problem };
}
