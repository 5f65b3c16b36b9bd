// One caller's view of the history. Queries read objects and changes only through it, and it returns only those that
// the caller may read. A reader and its views of earlier revisions share one budget.
import { decodeStored, type JsonObject, type KindTable, textAt } from "@keelson/api";
import { AppError, text, utf8 } from "@keelson/base";
import { prefixRange, type StoreEntry, type WriteCause } from "@keelson/etcd-client";
import { builtinRef, displayName, type ObjectRef } from "@keelson/findings/object-ref";
import { mvccpb, type storepb } from "@keelson/wire";
import { Access, type Authorize, type CallersPast } from "./access.ts";
import { Budget } from "./budget.ts";
import { causeOfKey, isUnordered, parseCause } from "./cause.ts";
import type { HistorySource } from "./history.ts";
import { withField } from "./json.ts";
import { namespacesMax, readBatch, secretVersionsMax } from "./limits.ts";
import { whyLost } from "./lost-version.ts";
import { keyOfRef, refOfKey } from "./object-keys.ts";
import { hideSecretValues, hideSensitive, isSecret, type Versions } from "./presentation.ts";
import { lacksValues } from "./recording/unrecorded-values.ts";
import type { IndexView, Row } from "./revision-index.ts";
import { hasFreeMetadata, noPast, type SecretPast } from "./secret-copies.ts";

export type ReaderOptions = {
  readonly source: HistorySource;
  readonly index: IndexView;
  readonly kinds: KindTable;
  readonly authorize: Authorize;
  readonly past: CallersPast;
  /** The caller asked for the values of Secrets. */
  readonly showsSecrets: boolean;
  /** The revision that counts as the present; by default the index's. */
  readonly revision?: number;
  /** Set if the caller is the kubelet of this node. */
  readonly nodeName?: string | undefined;
  /** Namespaces whose contents the history has, but perhaps not their Namespace objects. */
  readonly namespaces?: readonly string[] | undefined;
  /** True once nobody waits for the answer. */
  readonly isCancelled?: () => boolean;
};

/** A change with its values. Those of a Secret are not hidden yet. */
export type LoadedChange = Versions & { readonly row: Row; readonly cause: WriteCause; readonly bytes: number };

export type Found = { readonly ref: ObjectRef; readonly object: JsonObject };

export type FoundPage = {
  readonly found: Found[];
  /** The last key that was read, if more follow. */
  readonly last: string | undefined;
  /** Objects are withheld. `last` may be one of them, and so must not be shown. */
  readonly isPartial: boolean;
};

type PageOptions = {
  readonly after: string;
  readonly limit: number;
  readonly revision: number;
  /** The page may have fewer keys, so that it has only about a megabyte of values. */
  readonly mayEndEarly?: boolean;
};

const everything: ObjectRef = { group: "*", resource: "*", namespace: "", name: "" };

/** Every method can throw AppError `history.cancelled` or `history.too-large`. */
export class Reader {
  /** Not filtered: a row may go into an answer only after `load` has returned it or `maySee` has allowed it. */
  readonly index: IndexView;
  readonly kinds: KindTable;
  readonly #options: ReaderOptions;
  readonly #budget: Budget;
  readonly #access: Access;
  /** For a kubelet: of the pods that it named, the rows of those on its node. Other nodes may have had the same names. */
  readonly #ownPodRows: Map<string, ReadonlySet<number>>;
  readonly #unordered: { last: number };

  constructor(options: ReaderOptions, parent?: Reader) {
    const { authorize, past, nodeName, isCancelled = () => false } = options;
    this.#options = options;
    this.kinds = options.kinds;
    this.#budget = parent ? parent.#budget : new Budget(isCancelled);
    this.index = parent ? parent.index : this.#budget.meter(options.index);
    this.#ownPodRows = parent ? parent.#ownPodRows : new Map();
    this.#unordered = parent ? parent.#unordered : { last: 0 };
    this.#access = parent
      ? parent.#access
      : new Access({ index: this.index, budget: this.#budget, authorize, past, nodeName });
  }

  /** The same caller's view as of an earlier revision. */
  at(revision: number): Reader {
    return new Reader({ ...this.#options, revision }, this);
  }

  /** The same view, with those values of Secrets that the caller may see. */
  withSecrets(): Reader {
    return new Reader({ ...this.#options, showsSecrets: true }, this);
  }

  get revision(): number {
    return this.#options.revision ?? this.index.revision;
  }

  /**
   * The changes of one key up to this view's revision, newest first. Once `mayRead` or `mayGet` has been asked about the
   * object, they end before the first that the caller may not see, as if the history began there. Skipping it would make
   * an older change seem to be the last.
   */
  *changesOf(key: string): IteratorObject<Row, undefined> {
    const own = this.#ownPodRows.get(key);
    for (const row of this.index.changesOf(key)) {
      if (row.revision > this.revision || own?.has(row.id) === false) continue;
      if (own === undefined && this.decided(row) === false) return;
      yield row;
    }
  }

  /** The latest revision of which something was asked for and withheld, so far; 0 if nothing was. See access.ts. */
  get lastWithheld(): number {
    return this.#access.lastWithheld;
  }

  get showsSecrets(): boolean {
    return this.#options.showsSecrets;
  }

  /** Objects read and authorization decisions asked for, so far. */
  get work(): number {
    return this.#budget.work;
  }

  /** The latest revision loaded so far whose order a recording does not know, without status updates; 0 if none. */
  get lastUnordered(): number {
    return this.#unordered.last;
  }

  /** The size of the values that were read, so far. */
  get bytes(): number {
    return this.#budget.bytes;
  }

  /** Whether the caller may read this change. Without the verb `list`, the object must have been named first. */
  async maySee(row: Row): Promise<boolean> {
    if (await this.#access.allowsChange(row)) return true;
    return (await this.#access.nodeOf(row.ref)) !== undefined && (await this.load([row])).length > 0;
  }

  /** The answer of `maySee` if it is known already, for loops over many rows. */
  decided(row: Row): boolean | undefined {
    return this.#access.decided(row);
  }

  /** The rows that the caller may see, in the given order. */
  async visible(rows: Iterable<Row>): Promise<Row[]> {
    const visible: Row[] = [];
    for (const row of rows) if (this.decided(row) ?? (await this.maySee(row))) visible.push(row);
    return visible;
  }

  /** Whether the caller may see this change, or it is only withheld. */
  async expects(row: Row): Promise<boolean> {
    return (await this.#access.coversNow(row.ref, row.revision)) || this.maySee(row);
  }

  /** The answer of `expects` if it is known already, for loops over many rows. */
  expectedIfDecided(row: Row): boolean | undefined {
    return this.#access.decidedNow(row);
  }

  /** Whether the caller may list the resource now, with a permission that covers the namespace of this view. */
  mayList(collection: ObjectRef): Promise<boolean> {
    return this.#access.coversNow(collection, this.revision);
  }

  /** The revision from which on nothing of this object or resource is withheld; Infinity if there is none. */
  readableSince(ref: ObjectRef): Promise<number> {
    return this.#access.readableSince(ref);
  }

  /** Whether the caller may read the object in this view; with an empty name, all objects of the resource. */
  async mayRead(ref: ObjectRef): Promise<boolean> {
    if (await this.#access.allowsState(ref, this.revision)) return true;
    const node = ref.name === "" ? undefined : await this.#access.nodeOf(ref);
    if (node === undefined) return false;
    const key = keyOfRef(ref);
    if (!this.#ownPodRows.has(key)) {
      const own = await this.load([...this.index.changesOf(key)]);
      this.#ownPodRows.set(key, new Set(own.map(({ row }) => row.id)));
    }
    return this.changesOf(key).next().done !== true || (await this.#read(ref, this.revision)) !== undefined;
  }

  /** Like `mayRead`, for a name that the caller gave or that is in an object that it may read: `get` is enough. */
  mayGet(ref: ObjectRef): Promise<boolean> {
    this.#access.learnName(ref);
    return this.mayRead(ref);
  }

  /** Whether the caller may list every resource now. Versions may still be withheld. */
  mayReadEverything(): Promise<boolean> {
    return this.#access.coversNow(everything, 0);
  }

  /** Throws AppError `history.forbidden` unless the caller may get the object now, whether or not it ever existed. */
  async require(ref: ObjectRef): Promise<void> {
    const now = this.at(this.index.revision);
    if ((await now.mayGet(ref)) || (await this.#access.coversNow(ref, now.revision))) return;
    const where = ref.namespace === "" ? "" : ` in the namespace ${JSON.stringify(ref.namespace)}`;
    throw new AppError("history.forbidden", `you may not get ${displayName(ref)}${where}, and so not its history`);
  }

  /** The values of a Secret that are no longer current need a permission of their own. */
  async maySeeValues(ref: ObjectRef, revision = this.revision): Promise<boolean> {
    if (!isSecret(ref)) return true;
    return this.#options.showsSecrets && this.#access.allowsValues(ref, revision);
  }

  /** Checks each version's revision. This view's alone may be from before the creation, when there was nothing to withhold. */
  async maySeeValuesOf(ref: ObjectRef, versions: readonly (JsonObject | undefined)[]): Promise<boolean> {
    const revisions = versions.map((one) => Number(textAt(one, "metadata", "resourceVersion") || this.revision));
    for (const revision of [this.revision, ...revisions]) if (!(await this.maySeeValues(ref, revision))) return false;
    return true;
  }

  /** Whether the caller has that permission in a namespace, or with an empty one in all. */
  async maySeeOldSecrets(namespace: string): Promise<boolean> {
    return !(await this.#options.past.oldSecretsIn(namespace)).isEmpty;
  }

  /** The versions as the caller may see them. */
  async present(ref: ObjectRef, versions: Versions): Promise<Versions> {
    if (!isSecret(ref)) return this.showsSecrets ? versions : hideSensitive(ref, versions);
    const both = [versions.before, versions.after];
    if (!both.some(lacksValues) && (await this.maySeeValuesOf(ref, both))) return versions;
    return hideSecretValues(versions, await this.secretPast(ref, versions));
  }

  /** What is known of a Secret before these versions. It is read only if their metadata could hold an earlier value. */
  async secretPast(ref: ObjectRef, { before, after }: Versions): Promise<SecretPast> {
    const first = before ?? after;
    if (lacksValues(first) || ![before, after].some(hasFreeMetadata)) return noPast;
    const until = Number(textAt(first, "metadata", "resourceVersion"));
    const earlier = this.changesOf(keyOfRef(ref)).filter(({ revision }) => revision <= until);
    const rows = await this.visible(earlier.take(secretVersionsMax + 1));
    // A change has the version before it, so a creation adds nothing.
    const changes = rows.slice(0, secretVersionsMax).filter(({ type }) => type !== "create");
    const versions = (await this.load(changes)).map((change) => change.before);
    const isRead = versions.length === changes.length && versions.every((one) => whyLost(one) === undefined);
    const isFromCreation = rows.slice(0, secretVersionsMax + 1).some(({ type }) => type === "create");
    return { versions, isComplete: isRead && isFromCreation };
  }

  /** In the given order. Changes that the caller may not read, or that were compacted meanwhile, are left out. */
  async load(rows: readonly Row[]): Promise<LoadedChange[]> {
    const wanted: { readonly row: Row; readonly node: string | undefined }[] = [];
    for (const row of rows) {
      const isAllowed = this.decided(row) === true || (await this.#access.allowsChange(row));
      const node = isAllowed ? undefined : await this.#access.nodeOfChange(row);
      if (isAllowed || node !== undefined) wanted.push({ row, node });
    }
    const records = await this.#revisions([...new Set(wanted.map(({ row }) => row.revision))]);
    return wanted.flatMap(({ row, node }) => {
      const change = changeIn(records.get(row.revision), row);
      if (change !== undefined && !row.isStatus && isUnordered(change.cause))
        this.#unordered.last = Math.max(this.#unordered.last, row.revision);
      return change !== undefined && (node === undefined || isChangeOn(change, node)) ? change : [];
    });
  }

  /**
   * The object at a revision, by default this view's. Undefined if it does not exist or may not be read. The name must
   * come from the caller, or from an object or a change that it may read: `get` is enough.
   */
  get(ref: ObjectRef, revision = this.revision): Promise<JsonObject | undefined> {
    this.#access.learnName(ref);
    return this.#read(ref, revision);
  }

  /** The first `limit` objects whose names start with `prefix.name`; none if the caller may not list them. */
  async list(prefix: ObjectRef, limit: number): Promise<Found[]> {
    if (prefix.name.includes("/")) return [];
    return (await this.page(keyOfRef(prefix), { after: "", limit, revision: this.revision })).found;
  }

  /** Reads `limit` keys below `prefix`, if the caller may list all of them. */
  async page(prefix: string, { after, limit, revision, mayEndEarly = false }: PageOptions): Promise<FoundPage> {
    const below = refOfKey(`${prefix}any`) ?? everything;
    if (!(await this.#access.coversNow({ ...below, name: "" }, revision)))
      return { found: [], last: undefined, isPartial: false };
    const { from, end } = prefixRange(prefix);
    const start = after.startsWith(prefix) ? utf8(`${after}\0`) : from;
    this.#budget.spend(1);
    const { entries, count } = await this.#options.source.range(start, end, { limit, revision, mayEndEarly });
    const found: Found[] = [];
    let isPartial = false;
    for (const entry of entries) {
      this.#budget.received(1, entry.value.length);
      const ref = refOfKey(text(entry.key));
      if (ref === undefined) continue;
      if (await this.#access.allowsState(ref, revision)) found.push({ ref, object: objectIn(entry) });
      else isPartial = true;
    }
    const last = count > entries.length ? entries.at(-1) : undefined;
    return { found, last: last && text(last.key), isPartial };
  }

  /** The names of all namespaces in this view, to find those in which the caller has rights. Not for an answer. */
  async namespaceNames(): Promise<string[]> {
    const { from, end } = prefixRange(keyOfRef(builtinRef("namespaces", "", "")));
    this.#budget.spend(1);
    const options = { limit: namespacesMax, revision: this.revision, keysOnly: true };
    const { entries, count } = await this.#options.source.range(from, end, options);
    if (count > entries.length)
      throw new AppError("history.too-large", `there are more than ${namespacesMax} namespaces: name one`);
    const names = entries.map(({ key }) => text(key.subarray(from.length)));
    return [...new Set([...names, ...(this.#options.namespaces ?? [])])];
  }

  async #read(ref: ObjectRef, revision: number): Promise<JsonObject | undefined> {
    if (ref.name === "" || ref.name.includes("/")) return undefined;
    const isAllowed = await this.#access.allowsState(ref, revision);
    const node = isAllowed ? undefined : await this.#access.nodeOfVersion(ref, revision);
    if (!isAllowed && node === undefined) return undefined;
    this.#budget.spend(1);
    const { entry } = await this.#options.source.get(keyOfRef(ref), { revision });
    this.#budget.received(0, entry?.value.length ?? 0);
    const object = entry && objectIn(entry);
    return node === undefined || isOn(object, node) ? object : undefined;
  }

  async #revisions(wanted: readonly number[]): Promise<ReadonlyMap<number, storepb.StoredRevision>> {
    const records = new Map<number, storepb.StoredRevision>();
    for (let at = 0; at < wanted.length; at += readBatch) {
      const batch = wanted.slice(at, at + readBatch);
      this.#budget.spend(batch.length);
      for (const record of await this.#options.source.revisions(batch)) {
        for (const event of record.events) this.#budget.received(0, sizeOf(event));
        records.set(record.revision, record);
      }
    }
    return records;
  }
}

function changeIn(record: storepb.StoredRevision | undefined, row: Row): LoadedChange | undefined {
  const event = record?.events.find(({ kv }) => kv !== undefined && text(kv.key) === row.key);
  if (record === undefined || event === undefined) return undefined;
  const { kv, prevKv } = event;
  const after = kv === undefined || event.type === mvccpb.EventType.DELETE ? undefined : objectIn(kv);
  const cause = causeOfKey(parseCause(record.cause), row.key, record.events.indexOf(event));
  return { row, cause, before: prevKv && objectIn(prevKv), after, bytes: sizeOf(event) };
}

function sizeOf({ kv, prevKv }: mvccpb.Event): number {
  return (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
}

function isChangeOn({ before, after }: Versions, node: string): boolean {
  return [before, after].every((pod) => pod === undefined || isOn(pod, node));
}

function isOn(pod: JsonObject | undefined, node: string): boolean {
  return textAt(pod, "spec", "nodeName") === node;
}

/** A value that cannot be decoded, such as one whose encryption key is gone, reads as an object without a kind. */
function objectIn({ value, modRevision }: Pick<StoreEntry, "value" | "modRevision">): JsonObject {
  const stored = decodeStored(value);
  return withField(stored.ok ? stored.object : {}, ["metadata", "resourceVersion"], String(modRevision));
}
