// One caller's view of the history. Queries read objects and changes only through it, and it returns only those that
// the caller may read.
import { decodeStored, type JsonObject, type KindTable } from "@keelson/api";
import { AppError, text, utf8 } from "@keelson/base";
import { prefixRange, type StoreEntry, type WriteCause } from "@keelson/feeds";
import { mvccpb } from "@keelson/wire";
import { parseCause } from "./cause.ts";
import type { HistorySource } from "./history.ts";
import { withField } from "./json.ts";
import { displayName, keyOfRef, type ObjectRef, refOfKey, resourceName } from "./object-ref.ts";
import { hideSecretValues, isSecret, type Versions } from "./presentation.ts";
import type { RevisionIndex, Row } from "./revision-index.ts";

/** An empty name asks about all objects of the resource, and an empty namespace about all namespaces. */
export type Authorize = (verb: "get" | "list", ref: ObjectRef) => Promise<boolean>;

export type ReaderOptions = {
  readonly source: HistorySource;
  readonly index: RevisionIndex;
  readonly kinds: KindTable;
  readonly authorize: Authorize;
  /** The caller asked for the values of Secrets. */
  readonly showsSecrets: boolean;
  /** The revision that counts as the present; by default the index's. */
  readonly revision?: number;
};

/** A change with its values. Those of a Secret are not hidden yet. */
export type LoadedChange = Versions & { readonly row: Row; readonly cause: WriteCause; readonly bytes: number };

export type Found = { readonly ref: ObjectRef; readonly object: JsonObject };

export class Reader {
  readonly index: RevisionIndex;
  readonly kinds: KindTable;
  readonly #options: ReaderOptions;
  readonly #decisions = new Map<string, Promise<boolean>>();
  #reads = 0;

  constructor(options: ReaderOptions) {
    this.index = options.index;
    this.kinds = options.kinds;
    this.#options = options;
  }

  /** The same caller's view as of an earlier revision. */
  at(revision: number): Reader {
    return new Reader({ ...this.#options, revision });
  }

  get revision(): number {
    return this.#options.revision ?? this.index.revision;
  }

  /** The changes of one key up to this view's revision, newest first. */
  changesOf(key: string): IteratorObject<Row, undefined> {
    return this.index.changesOf(key).filter(({ revision }) => revision <= this.revision);
  }

  /** Changes read and authorization decisions asked for, so far. */
  get work(): number {
    return this.#reads + this.#decisions.size;
  }

  async mayRead(ref: ObjectRef): Promise<boolean> {
    return (await this.#may("get", { ...ref, name: "" })) || (ref.name !== "" && this.#may("get", ref));
  }

  mayReadEverything(): Promise<boolean> {
    return this.#may("get", { group: "*", resource: "*", namespace: "", name: "" });
  }

  /** Throws AppError `history.forbidden`, whether or not the object ever existed. */
  async require(ref: ObjectRef): Promise<void> {
    if (await this.mayRead(ref)) return;
    const where = ref.namespace === "" ? "" : ` in the namespace ${JSON.stringify(ref.namespace)}`;
    throw new AppError("history.forbidden", `you may not get ${displayName(ref)}${where}, and so not its history`);
  }

  /** Earlier values of a Secret need `list`, the verb with which the ordinary API serves past states. */
  async maySeeValues(ref: ObjectRef): Promise<boolean> {
    return !isSecret(ref) || (this.#options.showsSecrets && (await this.#may("list", ref)));
  }

  /** The versions as the caller may see them. */
  async present(ref: ObjectRef, versions: Versions): Promise<Versions> {
    return (await this.maySeeValues(ref)) ? versions : hideSecretValues(versions);
  }

  /** In the given order. Changes that the caller may not read, or that were compacted meanwhile, are left out. */
  async load(rows: readonly Row[]): Promise<LoadedChange[]> {
    const visible: Row[] = [];
    for (const row of rows) if (await this.mayRead(row.ref)) visible.push(row);
    this.#reads += visible.length;
    const stored = await this.#options.source.revisions([...new Set(visible.map(({ revision }) => revision))]);
    const byRevision = new Map(stored.map((one) => [one.revision, one]));
    return visible.flatMap((row) => {
      const record = byRevision.get(row.revision);
      const event = record?.events.find(({ kv }) => kv !== undefined && text(kv.key) === row.key);
      if (record === undefined || event === undefined) return [];
      const { kv, prevKv } = event;
      const after = kv === undefined || event.type === mvccpb.EventType.DELETE ? undefined : objectIn(kv);
      const bytes = (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
      return { row, cause: parseCause(record.cause), before: prevKv && objectIn(prevKv), after, bytes };
    });
  }

  /** The object at a revision, by default this view's. Undefined if it does not exist or may not be read. */
  async get(ref: ObjectRef, revision = this.revision): Promise<JsonObject | undefined> {
    if (ref.name === "" || !(await this.mayRead(ref))) return undefined;
    const { entry } = await this.#options.source.get(keyOfRef(ref), { revision });
    return entry && objectIn(entry);
  }

  /** The readable ones among the first `limit` current objects whose names start with `prefix.name`. */
  async list(prefix: ObjectRef, limit: number): Promise<Found[]> {
    return (await this.page(keyOfRef(prefix), { after: "", limit, revision: this.revision })).found;
  }

  /** Reads `limit` keys below `prefix`. `last` is the last of them, if more follow. */
  async page(
    prefix: string,
    { after, limit, revision }: { readonly after: string; readonly limit: number; readonly revision: number },
  ): Promise<{ readonly found: Found[]; readonly last: string | undefined }> {
    const { from, end } = prefixRange(prefix);
    const start = after.startsWith(prefix) ? utf8(`${after}\0`) : from;
    const { entries, count } = await this.#options.source.range(start, end, { limit, revision });
    const found: Found[] = [];
    for (const entry of entries) {
      const ref = refOfKey(text(entry.key));
      if (ref !== undefined && (await this.mayRead(ref))) found.push({ ref, object: objectIn(entry) });
    }
    const last = count > entries.length ? entries.at(-1) : undefined;
    return { found, last: last && text(last.key) };
  }

  #may(verb: "get" | "list", ref: ObjectRef): Promise<boolean> {
    const id = `${verb} ${resourceName(ref)}/${ref.namespace}/${ref.name}`;
    const known = this.#decisions.get(id) ?? this.#options.authorize(verb, ref);
    this.#decisions.set(id, known);
    return known;
  }
}

/** A value that cannot be decoded, such as one whose encryption key is gone, reads as an object without a kind. */
function objectIn({ value, modRevision }: Pick<StoreEntry, "value" | "modRevision">): JsonObject {
  const stored = decodeStored(value);
  return withField(stored.ok ? stored.object : {}, ["metadata", "resourceVersion"], String(modRevision));
}
