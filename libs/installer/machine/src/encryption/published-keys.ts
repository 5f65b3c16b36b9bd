// What each control plane and standby says in the store about its keys: their names, never the keys. The entries are under
// the member's ID, so a machine that takes over a name or an address inherits none.
import { existsSync } from "node:fs";
import { must, text, utf8 } from "@keelson/base";
import { holderOf, type KeyHolder, keyringFileName, readKeyring } from "@keelson/components/encryption";
import { type ConnectedEtcdClient, prefixRange } from "@keelson/etcd-client";
import { etcdserverpb } from "@keelson/wire";
import type { MachineFiles } from "../files.ts";
import { encryptionFlag, valueOfFlag } from "../flag-files/file-flags.ts";
import { backupPassphraseFile } from "../pki/shared-keys.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { memberIdText } from "../store/store-access.ts";

const { KV } = etcdserverpb;
const prefix = "/keelson/encryption/machines/";

export type PublishedKeys = KeyHolder & {
  readonly hasPassphrase: boolean;
  /** The user's own encryption configuration. When that changes, the stored Secrets are looked at again. */
  readonly ownConfiguration?: string | undefined;
};

export type KeysEntry = PublishedKeys & { readonly memberId: string; readonly createRevision: number };

export function ownKeys(files: MachineFiles, { name, cluster }: MachineSettings): PublishedKeys {
  return {
    ...holderOf(name, readKeyring(files.pki(keyringFileName))),
    hasPassphrase: existsSync(files.pki(backupPassphraseFile)),
    ownConfiguration: valueOfFlag(cluster.extraArgs, encryptionFlag),
  };
}

export type PublishedState = {
  /** Those of the present members, the oldest first. */
  readonly entries: readonly KeysEntry[];
  readonly members: readonly etcdserverpb.Member[];
  /** Of the member that answered. */
  readonly memberId: string;
  /** Those of former members, such as a restore brings back. */
  readonly outdated: readonly KeysEntry[];
};

export async function readPublishedKeys(store: ConnectedEtcdClient): Promise<PublishedState> {
  // The entries are read first. Otherwise a machine that joins between the two reads would be taken for a former member.
  const { from, end } = prefixRange(prefix);
  const all = (await store.range(from, end)).entries
    .map(({ key, value, createRevision }) => ({
      ...(JSON.parse(text(value)) as PublishedKeys),
      memberId: text(key).slice(prefix.length),
      createRevision,
    }))
    .toSorted((a, b) => a.createRevision - b.createRevision);
  const { header, members } = await store.unary(etcdserverpb.Cluster.MemberList, { linearizable: true }, "read");
  const isPresent = ({ memberId }: KeysEntry): boolean => members.some(({ ID }) => memberIdText(ID) === memberId);
  return {
    entries: all.filter(isPresent),
    members,
    memberId: memberIdText(must(header, "a response has a header").memberId),
    outdated: all.filter((entry) => !isPresent(entry)),
  };
}

/** `state` was read from the machine's own member. Removes the entries of former members too. Tells whether `own` was new. */
export async function publishKeys(
  store: ConnectedEtcdClient,
  state: PublishedState,
  own: PublishedKeys,
): Promise<boolean> {
  for (const { memberId } of state.outdated)
    await store.unary(KV.DeleteRange, { key: utf8(prefix + memberId) }, "write");
  const known = state.entries.find(({ memberId }) => memberId === state.memberId);
  const expected = { ...own, memberId: state.memberId, createRevision: known?.createRevision };
  if (JSON.stringify(known) === JSON.stringify(expected)) return false;
  await store.unary(KV.Put, { key: utf8(prefix + state.memberId), value: utf8(JSON.stringify(own)) }, "write");
  return true;
}
