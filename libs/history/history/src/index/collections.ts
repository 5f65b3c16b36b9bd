// The index's objects, grouped by resource and namespace. A group has what its objects' keys share, and their last rows.
import { type ObjectRef, resourceName } from "@keelson/findings/object-ref";
import { refOfKey } from "../object-keys.ts";
import { LastRows, type RowNames } from "./last-rows.ts";

export type Collection = {
  /** With an empty name. */
  readonly ref: ObjectRef;
  /** An object's key is this and its name. */
  readonly prefix: string;
  readonly lastRows: LastRows;
  /** The id of the last row of any of its objects. */
  last: number;
};

/** What V8 needs for a collection, without its table. */
const collectionBytes = 900;

export class Collections {
  readonly #byPrefix = new Map<string, Collection>();
  readonly #byResource = new Map<string, Map<string, Collection>>();
  readonly #rows: RowNames;
  readonly #seed: number;
  #bytes = 0;

  constructor(rows: RowNames, seed: number) {
    this.#rows = rows;
    this.#seed = seed;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The id of the key's last row; -1 if it has none. */
  lastRowOf(key: string): number {
    const prefix = prefixOf(key);
    return this.#byPrefix.get(prefix)?.lastRows.get(key.slice(prefix.length)) ?? -1;
  }

  /** Of a resource in a namespace, or with an empty one in all. */
  matching(ref: ObjectRef): readonly Collection[] {
    const all = this.#byResource.get(resourceName(ref))?.values() ?? [].values();
    return all.filter((one) => ref.namespace === "" || one.ref.namespace === ref.namespace).toArray();
  }

  /** The collection of a key, which is added if it is new. Undefined if the key holds no API object. */
  open(key: string): Collection | undefined {
    const prefix = prefixOf(key);
    const known = prefix === key ? undefined : this.#byPrefix.get(prefix);
    const ref = known === undefined ? refOfKey(key) : undefined;
    if (ref === undefined) return known;
    const collection = { ref: { ...ref, name: "" }, prefix, lastRows: new LastRows(this.#rows, this.#seed), last: -1 };
    const siblings = this.#byResource.get(resourceName(ref)) ?? new Map<string, Collection>();
    this.#byResource.set(resourceName(ref), siblings.set(prefix, collection));
    this.#byPrefix.set(prefix, collection);
    this.#bytes += collectionBytes + collection.lastRows.bytes;
    return collection;
  }

  /** Returns the id of the object's previous row, or -1. */
  setLastRow(collection: Collection, name: string, id: number): number {
    const { bytes } = collection.lastRows;
    const previous = collection.lastRows.set(name, id);
    collection.last = id;
    this.#bytes += collection.lastRows.bytes - bytes;
    return previous;
  }

  /** Forgets the collections whose rows have all been dropped. The others prune their tables as they fill. */
  prune(): void {
    for (const { ref, prefix, lastRows, last } of this.#byPrefix.values()) {
      if (last >= this.#rows.first) continue;
      const siblings = this.#byResource.get(resourceName(ref));
      siblings?.delete(prefix);
      if (siblings?.size === 0) this.#byResource.delete(resourceName(ref));
      this.#byPrefix.delete(prefix);
      this.#bytes -= collectionBytes + lastRows.bytes;
    }
  }
}

function prefixOf(key: string): string {
  return key.slice(0, key.lastIndexOf("/") + 1);
}
