// The past is no more readable than it was: a user may read a version of an object only if they could read the object
// when that version was last current, which is at the revision before the change that replaced or deleted it. The
// permission to read it now is needed as well, and is checked by the callers.
import { firstPassing } from "@keelson/base";
import type { ObjectRef } from "@keelson/findings/object-ref";
import { keyOfRef } from "./object-keys.ts";
import type { IndexView, Row } from "./revision-index.ts";
import type { RevisionSet } from "./revision-set.ts";

/** The revisions at which one user could read the object of this name; for the empty name, all objects. */
export type PastPermission = (name: string) => RevisionSet;

/** Takes a resource in one namespace, or with an empty namespace in all. */
export type PastPermissionOf = (collection: ObjectRef) => Promise<PastPermission>;

/** The changes of one key that have been visited, newest first, and the older ones. */
type Walk = { readonly rows: Row[]; readonly older: Iterator<Row, undefined> };

/** It remembers what it has read of the index, and so serves one request. */
export class PastRule {
  readonly #index: IndexView;
  readonly #walks = new Map<string, Walk>();

  constructor(index: IndexView) {
    this.#index = index;
  }

  /** Whether a user who had a permission at the revisions `held` may read what a key held at `revision`. */
  allowsVersion(held: RevisionSet, key: string, revision: number): boolean {
    if (held.since <= revision) return true;
    // The change that replaced it may have left the index.
    if (revision < this.#index.compacted) return false;
    const next = this.changeAfter(key, revision);
    return next === undefined || next.type === "create" || held.has(next.revision - 1);
  }

  /** A change shows the versions before and after it, so both must be allowed. */
  allowsChange(held: RevisionSet, { key, type, revision }: Row): boolean {
    if (type !== "create" && !held.has(revision - 1)) return false;
    return type === "delete" || this.allowsVersion(held, key, revision);
  }

  /** Whether it allows the object as it was at `revision` or, with an empty name, every object of the collection. */
  async allowsState(permissionOf: PastPermissionOf, ref: ObjectRef, revision: number): Promise<boolean> {
    if (ref.name === "") return this.allowsAll(permissionOf, ref, revision);
    return this.allowsVersion((await permissionOf({ ...ref, name: "" }))(ref.name), keyOfRef(ref), revision);
  }

  /** Whether it allows every object of the collection as it was at `revision`; with a name, every one of that name. */
  async allowsAll(permissionOf: PastPermissionOf, ref: ObjectRef, revision: number): Promise<boolean> {
    if ((await permissionOf({ ...ref, name: "" }))(ref.name).since <= revision) return true;
    if (revision < this.#index.compacted) return false;
    if (revision >= this.#index.revision) return true;
    for (const last of this.#index.lastChangesOf(ref)) {
      if (last.revision <= revision || (ref.name !== "" && last.ref.name !== ref.name)) continue;
      const permission = await permissionOf({ ...last.ref, name: "" });
      if (!this.allowsVersion(permission(last.ref.name), last.key, revision)) return false;
    }
    return true;
  }

  /** The first change of a key after `revision`. Undefined if what the key held then is still current. */
  changeAfter(key: string, revision: number): Row | undefined {
    const walk = this.#walks.get(key) ?? { rows: [], older: this.#index.changesOf(key) };
    this.#walks.set(key, walk);
    const { rows, older } = walk;
    while ((rows.at(-1)?.revision ?? Infinity) > revision) {
      const { value: row } = older.next();
      if (row === undefined) break;
      rows.push(row);
    }
    const notLater = firstPassing(0, rows.length, (at) => (rows[at] as Row).revision <= revision);
    return rows[notLater - 1];
  }
}
