// What the store holds about store-only machines, which have neither a Node nor access to the API. The entries are under the
// member's ID, so a machine that takes over a name or an address inherits none.
import { jsonFields, prefixEnd, text, utf8 } from "@keelson/base";
import type { EnvelopeKeys, MachineReport, RotationPhase } from "@keelson/pki";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { addressOf, memberIdText, storeCall } from "./store-access.ts";

const { Cluster, KV } = etcdserverpb;

const prefix = "/keelson/store-machines/";

/** The machine writes its `report` and its `request`, and a control plane its `delivery`. */
type Entry = "report" | "request" | "delivery";

/** How a store-only machine wants its certificates, and how far it is in a CA rotation. */
export type CertificateRequest = Pick<EnvelopeKeys, "publicKey"> & { readonly rotation?: MachineReport | undefined };

export type Delivery = {
  /** Of the request that this answers. */
  readonly publicKey: string;
  /** Trust bundles and public keys, by their paths under pki/. */
  readonly trust: Readonly<Record<string, string>>;
  /** By the certificate's name. Each key is encrypted to `publicKey`. */
  readonly certificates: Readonly<Record<string, { readonly certificate: string; readonly encryptedKey: string }>>;
  /** The phase of a CA rotation that the machine completes by installing this. */
  readonly rotation?: { readonly id: string; readonly phase: RotationPhase } | undefined;
};

export type StoreMachine = {
  readonly memberId: string;
  readonly name: string;
  readonly address: string;
  /** As `encodeReport` writes it. */
  readonly report: string | undefined;
  readonly request: CertificateRequest | undefined;
  readonly delivery: Delivery | undefined;
};

/** Those that are members now. A `serializable` read needs no quorum, and may be stale. */
export async function readStoreMachines(channel: RpcChannel, serializable = false): Promise<readonly StoreMachine[]> {
  const entries = await readEntries(channel, serializable);
  if (entries.size === 0) return [];
  const { members } = await channel.unary(Cluster.MemberList, {}, storeCall);
  return members.flatMap((member) => {
    const memberId = memberIdText(member.ID);
    const own = entries.get(memberId);
    if (own === undefined) return [];
    return {
      memberId,
      name: member.name,
      address: addressOf(member),
      report: own.get("report"),
      request: parse<CertificateRequest>(own.get("request")),
      delivery: parse<Delivery>(own.get("delivery")),
    };
  });
}

/** It may include former members. */
export async function storeOnlyMemberIds(channel: RpcChannel): Promise<readonly string[]> {
  return [...(await readEntries(channel, true)).keys()];
}

/** For the member that `channel` leads to. A value that is there already costs no revision. */
export async function writeOwnEntry(
  channel: RpcChannel,
  {
    entry,
    value,
    timeoutMs = storeCall.timeoutMs,
  }: { readonly entry: Entry; readonly value: string; readonly timeoutMs?: number },
): Promise<void> {
  const { header } = await channel.unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs });
  const key = keyOf(memberIdText(header?.memberId ?? 0n), entry);
  const [known] = (await channel.unary(KV.Range, { key }, { timeoutMs })).kvs;
  if (known === undefined || text(known.value) !== value)
    await channel.unary(KV.Put, { key, value: utf8(value) }, { timeoutMs });
}

export async function writeDelivery(channel: RpcChannel, memberId: string, delivery: Delivery): Promise<void> {
  await channel.unary(KV.Put, { key: keyOf(memberId, "delivery"), value: utf8(JSON.stringify(delivery)) }, storeCall);
}

export async function removeEntriesOfFormerMembers(channel: RpcChannel): Promise<void> {
  // In this order, a member that has an entry is in the list unless it was removed.
  const ids = await storeOnlyMemberIds(channel);
  if (ids.length === 0) return;
  const { members } = await channel.unary(Cluster.MemberList, { linearizable: true }, storeCall);
  for (const id of ids.filter((one) => !members.some(({ ID }) => memberIdText(ID) === one)))
    await channel.unary(KV.DeleteRange, below(`${prefix}${id}/`), storeCall);
}

/** By member ID and entry. */
async function readEntries(
  channel: RpcChannel,
  serializable: boolean,
): Promise<ReadonlyMap<string, ReadonlyMap<string, string>>> {
  const { kvs } = await channel.unary(KV.Range, { ...below(prefix), serializable }, storeCall);
  const entries = new Map<string, Map<string, string>>();
  for (const { key, value } of kvs) {
    const [id = "", entry = ""] = text(key).slice(prefix.length).split("/");
    entries.set(id, (entries.get(id) ?? new Map<string, string>()).set(entry, text(value)));
  }
  return entries;
}

function keyOf(memberId: string, entry: Entry): Uint8Array {
  return utf8(`${prefix}${memberId}/${entry}`);
}

function below(folder: string): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const key = utf8(folder);
  return { key, rangeEnd: prefixEnd(key) };
}

function parse<T extends { readonly publicKey: string }>(value: string | undefined): T | undefined {
  const parsed = jsonFields(value);
  // The writer of a damaged entry replaces it.
  return typeof parsed["publicKey"] === "string" ? (parsed as T) : undefined;
}
