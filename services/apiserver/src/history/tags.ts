// Tags: names for revisions. Each is a hold in the store, which keeps its revision from expiring.
import { AppError, text, utf8 } from "@keelson/base";
import { type EtcdClient, prefixRange, type StoreEntry, type WriteCause } from "@keelson/etcd-client";
import { isTagName } from "@keelson/history";
import { decodeStored, textAt } from "@keelson/api";
import { heldRevision, holdsPrefix, holdsSecrets } from "@keelson/wire";
import { tagsMax } from "../limits.ts";
import { historyClientOf } from "./past-store.ts";

export type Tag = {
  readonly name: string;
  readonly revision: number;
  readonly atMs: number;
  readonly user: string;
  /** Whether it also keeps the later values of Secrets. A tag of release 0.8 or earlier does not. */
  readonly keepsSecrets: boolean;
};

export async function listTags(store: EtcdClient): Promise<readonly Tag[]> {
  const { from, end } = prefixRange(holdsPrefix);
  return (await store.range(from, end, { limit: tagsMax })).entries.flatMap((entry) => tagIn(entry) ?? []);
}

export async function taggedRevision(store: EtcdClient, name: string): Promise<number | undefined> {
  const { entry } = await store.get(holdsPrefix + name);
  return entry && tagIn(entry)?.revision;
}

export async function createTag(store: EtcdClient, { name, ...fields }: Tag, cause: WriteCause): Promise<void> {
  if (!isTagName(name)) {
    const rule = "start with a letter, have at most 63 letters, digits, dots, dashes and underscores, and not be now";
    throw new AppError("history.bad-request", `the name of a tag must ${rule}`);
  }
  if ((await listTags(store)).length >= tagsMax)
    throw new AppError("history.too-large", `there can be at most ${tagsMax} tags: delete one first`);
  if (!(await historyClientOf(store).createPlain(holdsPrefix + name, utf8(JSON.stringify(fields)), cause)))
    throw new AppError("history.exists", `the tag ${name} exists already`);
}

export async function deleteTag(store: EtcdClient, name: string, cause: WriteCause): Promise<void> {
  const { entry } = await store.get(holdsPrefix + name);
  if (entry === undefined || !(await store.delete(holdsPrefix + name, entry.modRevision, { cause })).ok)
    throw new AppError("history.not-found", `there is no tag ${JSON.stringify(name)}`);
}

function tagIn({ key, value }: StoreEntry): Tag | undefined {
  const [stored, revision] = [decodeStored(value), heldRevision(text(value))];
  if (!stored.ok || revision === undefined) return undefined;
  const name = text(key).slice(holdsPrefix.length);
  return {
    name,
    revision,
    atMs: Number(textAt(stored.object, "atMs")),
    user: textAt(stored.object, "user"),
    keepsSecrets: holdsSecrets(text(value)),
  };
}
