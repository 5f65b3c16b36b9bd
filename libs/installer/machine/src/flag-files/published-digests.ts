// The digests of their files that the machines with a store member keep in the store, one key each. The keys are outside
// /registry, where no Kubernetes client can read them. The files themselves never enter the store.
import { prefixEnd, text, utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { memberIdText, storeCall } from "../store/store-access.ts";
import type { MachineCopies } from "./compare-copies.ts";
import { digestsOf } from "./find-files.ts";

const { Cluster, KV } = etcdserverpb;
const prefix = "/keelson/flag-files/";

/** Returns what the store has, by member ID. It may include machines that have left. */
export async function readPublished(
  channel: RpcChannel,
  { serializable = false } = {},
): Promise<ReadonlyMap<string, MachineCopies>> {
  const key = utf8(prefix);
  const { kvs } = await channel.unary(KV.Range, { key, rangeEnd: prefixEnd(key), serializable }, storeCall);
  return new Map(kvs.map((kv) => [text(kv.key).slice(prefix.length), JSON.parse(text(kv.value)) as MachineCopies]));
}

/**
 * Publishes this machine's digests if they have changed, and returns those of the other members. `channel` leads to the
 * machine's own member. It deletes the entries of former members, such as those that a restore has brought back.
 */
export async function exchangeDigests(channel: RpcChannel, own: MachineCopies): Promise<readonly MachineCopies[]> {
  // The entries are read first. Otherwise a machine that joins between the two reads would be taken for a former member.
  const published = await readPublished(channel);
  const { header, members } = await channel.unary(Cluster.MemberList, { linearizable: true }, storeCall);
  const ownId = memberIdText(header?.memberId ?? 0n);
  const entry = JSON.stringify({ name: own.name, role: own.role, files: digestsOf(own.files) });
  if (JSON.stringify(published.get(ownId)) !== entry)
    await channel.unary(KV.Put, { key: utf8(prefix + ownId), value: utf8(entry) }, storeCall);
  const others: MachineCopies[] = [];
  for (const [id, copies] of published) {
    if (id === ownId) continue;
    if (members.some(({ ID }) => memberIdText(ID) === id)) others.push(copies);
    else await channel.unary(KV.DeleteRange, { key: utf8(prefix + id) }, storeCall);
  }
  return others;
}
