// An in-memory index of the kept history: one row for each change of an object, without its value. Rows are linked to
// the object's previous change and to the changes that they caused, so a query follows links and never scans for them.
// It is derived from the store alone, and is rebuilt by scanning it.
import { fnv32Text, must, text } from "@keelson/base";
import type { WriteCause } from "@keelson/feeds";
import type { storepb } from "@keelson/wire";
import { commandOf, isComponent, mayBeReaction, parseCause } from "./cause.ts";
import { type ObjectRef, refOfKey, resourceName } from "./object-ref.ts";

export type ChangeType = "create" | "update" | "delete";

/** One change of one object. Row ids are consecutive and increase with the revision. */
export type Row = {
  readonly id: number;
  readonly revision: number;
  /** The request's time, or that of the previous row if none was recorded. */
  readonly timeMs: number;
  readonly key: string;
  readonly ref: ObjectRef;
  readonly type: ChangeType;
  readonly user: string;
  /** A hash that is equal for the changes of one command; 0 if the command is unknown. */
  readonly command: number;
  readonly isByComponent: boolean;
  /** Written through the status subresource. Always false for revisions of releases that did not record it. */
  readonly isStatus: boolean;
  readonly mayBeReaction: boolean;
};

/** What queries use of the index. */
export type IndexView = Omit<RevisionIndex, "add">;

type IndexedObject = ObjectRef & { readonly key: string; last: number };

const pageRows = 4_096;
const flag = { create: 1, delete: 2, component: 4, status: 8, reaction: 16 } as const;

/** Columns for `pageRows` rows. A link is the distance to the linked row; 0 means none. */
class Page {
  readonly revisions = new Float64Array(pageRows);
  readonly times = new Float64Array(pageRows);
  readonly commands = new Uint32Array(pageRows);
  readonly flags = new Uint8Array(pageRows);
  readonly previous = new Uint32Array(pageRows);
  readonly parents = new Uint32Array(pageRows);
  readonly lastChildren = new Uint32Array(pageRows);
  readonly previousSiblings = new Uint32Array(pageRows);
  readonly objects: IndexedObject[] = [];
  readonly users: string[] = [];
}

export class RevisionIndex {
  readonly #pages = new Map<number, Page>();
  readonly #objects = new Map<string, IndexedObject>();
  /** The same objects, by resource and then by namespace. */
  readonly #byResource = new Map<string, Map<string, Set<IndexedObject>>>();
  /** One copy of each user, namespace and resource name. */
  readonly #names = new Map<string, string>();
  #first = 0;
  #end = 0;
  #revision = 0;
  #compacted = 0;
  #timeMs = 0;

  /** Every revision up to this one has been added. */
  get revision(): number {
    return this.#revision;
  }

  /** The store's compacted revision, or 0. Its state can be read, but its change cannot. */
  get compacted(): number {
    return this.#compacted;
  }

  /** Adds the next revisions, and drops those that were compacted. */
  add({ revisions, compactedRevision, currentRevision }: storepb.ScanResponse): void {
    for (const { revision, cause, keys } of revisions) {
      if (revision <= this.#revision) continue;
      const parsed = parseCause(cause);
      this.#timeMs = parsed.at ?? this.#timeMs;
      for (const { key, version } of keys) this.#append(revision, text(key), version, parsed);
      this.#revision = revision;
    }
    if (revisions.length === 0) this.#revision = Math.max(this.#revision, currentRevision);
    if (compactedRevision > this.#compacted) this.#dropThrough(compactedRevision);
  }

  /** The row of a revision; of one that changed several objects, the first. */
  at(revision: number): Row | undefined {
    const row = this.#row(this.#firstAfter(revision - 1));
    return row?.revision === revision ? row : undefined;
  }

  /** The rows after revision `after` up to `until`, oldest first. */
  *forward(after: number, until = Infinity): IteratorObject<Row, undefined> {
    for (let row = this.#row(this.#firstAfter(after)); row !== undefined; row = this.#row(row.id + 1)) {
      if (row.revision > until) return;
      yield row;
    }
  }

  /** The rows from revision `until` back to the one after `after`. */
  *backward(until: number, after = 0): IteratorObject<Row, undefined> {
    for (let row = this.#row(this.#firstAfter(until) - 1); row !== undefined; row = this.#row(row.id - 1)) {
      if (row.revision <= after) return;
      yield row;
    }
  }

  /** The changes of one key, newest first, including those of earlier objects with the same name. */
  *changesOf(key: string): IteratorObject<Row, undefined> {
    for (let row = this.#row(this.#objects.get(key)?.last ?? -1); row !== undefined; row = this.previousOf(row))
      yield row;
  }

  /**
   * The last change of each object of a resource in a namespace (empty: in all) whose name starts with `prefix.name`.
   * Deleted objects are included.
   */
  *lastChangesOf(prefix: ObjectRef): IteratorObject<Row, undefined> {
    const byNamespace = this.#byResource.get(resourceName(prefix));
    const groups = prefix.namespace === "" ? byNamespace?.values() : [byNamespace?.get(prefix.namespace)];
    for (const objects of groups ?? [])
      for (const object of objects ?? []) {
        const row = object.name.startsWith(prefix.name) ? this.#row(object.last) : undefined;
        if (row !== undefined) yield row;
      }
  }

  previousOf({ id }: Row): Row | undefined {
    return this.#follow(id, "previous", -1);
  }

  /** The change that the writer said it reacted to. */
  parentOf({ id }: Row): Row | undefined {
    return this.#follow(id, "parents", -1);
  }

  /** The changes whose writers said that they reacted to this one, newest first. */
  *childrenOf({ id }: Row): IteratorObject<Row, undefined> {
    for (let row = this.#follow(id, "lastChildren", 1); row !== undefined;) {
      yield row;
      row = this.#follow(row.id, "previousSiblings", -1);
    }
  }

  /** The last revision that was requested at or before a time; undefined if the history starts later. */
  revisionAt(timeMs: number): number | undefined {
    const id = this.#search((page, at) => (page.times[at] as number) > timeMs);
    const last = this.#row(id - 1);
    if (last === undefined || last.timeMs === 0) return undefined;
    return id === this.#end ? this.#revision : last.revision;
  }

  /** The time of the oldest change that has one. */
  get oldestTimeMs(): number | undefined {
    return this.#row(this.#search((page, at) => (page.times[at] as number) > 0))?.timeMs;
  }

  #append(revision: number, key: string, version: number, cause: WriteCause): void {
    const object = this.#objects.get(key) ?? this.#addObject(key);
    if (object === undefined) return;
    // A kubelet states no cause when it removes a pod that has stopped. It does so because of the pod's last change.
    const isRemoval = version === 0 && cause.actor?.startsWith("system:node:") === true;
    const parent = cause.parent !== undefined ? this.at(cause.parent) : isRemoval ? this.#row(object.last) : undefined;
    const id = this.#end++;
    const at = id % pageRows;
    if (at === 0) this.#pages.set(id / pageRows, new Page());
    const page = this.#pageWith(id);
    const user = this.#intern(cause.actor ?? "");
    page.revisions[at] = revision;
    page.times[at] = this.#timeMs;
    page.objects[at] = object;
    page.users[at] = user;
    page.commands[at] = hashOf(commandOf(cause));
    page.flags[at] =
      (version === 1 ? flag.create : version === 0 ? flag.delete : 0) |
      (isComponent(user) ? flag.component : 0) |
      (cause.subresource === "status" ? flag.status : 0) |
      (mayBeReaction(cause) ? flag.reaction : 0);
    page.previous[at] = object.last < this.#first ? 0 : id - object.last;
    object.last = id;
    if (parent !== undefined && parent.revision < revision) this.#link(parent.id, id);
  }

  #addObject(key: string): IndexedObject | undefined {
    const ref = refOfKey(key);
    if (ref === undefined) return undefined;
    const object = {
      group: this.#intern(ref.group),
      resource: this.#intern(ref.resource),
      namespace: this.#intern(ref.namespace),
      name: ref.name,
      key,
      last: -1,
    };
    this.#objects.set(key, object);
    const byNamespace = this.#byResource.get(resourceName(ref)) ?? new Map<string, Set<IndexedObject>>();
    byNamespace.set(object.namespace, (byNamespace.get(object.namespace) ?? new Set<IndexedObject>()).add(object));
    this.#byResource.set(resourceName(ref), byNamespace);
    return object;
  }

  #removeObject(object: IndexedObject): void {
    this.#objects.delete(object.key);
    const byNamespace = this.#byResource.get(resourceName(object));
    const objects = byNamespace?.get(object.namespace);
    objects?.delete(object);
    if (objects?.size === 0) byNamespace?.delete(object.namespace);
    if (byNamespace?.size === 0) this.#byResource.delete(resourceName(object));
  }

  #link(parent: number, child: number): void {
    const { lastChildren } = this.#pageWith(parent);
    const { parents, previousSiblings } = this.#pageWith(child);
    const sibling = lastChildren[parent % pageRows] as number;
    parents[child % pageRows] = child - parent;
    previousSiblings[child % pageRows] = sibling === 0 ? 0 : child - (parent + sibling);
    lastChildren[parent % pageRows] = child - parent;
  }

  #dropThrough(compacted: number): void {
    for (const end = this.#firstAfter(compacted); this.#first < end; this.#first++) {
      const object = must(this.#pageWith(this.#first).objects[this.#first % pageRows], "a row has an object");
      if (object.last === this.#first) this.#removeObject(object);
      if ((this.#first + 1) % pageRows === 0) this.#pages.delete(Math.floor(this.#first / pageRows));
    }
    this.#names.clear();
    this.#compacted = compacted;
  }

  #follow(id: number, column: "previous" | "parents" | "lastChildren" | "previousSiblings", sign: 1 | -1) {
    const distance = id < this.#first ? 0 : (this.#pageWith(id)[column][id % pageRows] as number);
    return distance === 0 ? undefined : this.#row(id + sign * distance);
  }

  #row(id: number): Row | undefined {
    if (id < this.#first || id >= this.#end) return undefined;
    const page = this.#pageWith(id);
    const at = id % pageRows;
    const flags = page.flags[at] as number;
    const object = page.objects[at] as IndexedObject;
    return {
      id,
      revision: page.revisions[at] as number,
      timeMs: page.times[at] as number,
      key: object.key,
      ref: object,
      type: (flags & flag.create) !== 0 ? "create" : (flags & flag.delete) !== 0 ? "delete" : "update",
      user: page.users[at] as string,
      command: page.commands[at] as number,
      isByComponent: (flags & flag.component) !== 0,
      isStatus: (flags & flag.status) !== 0,
      mayBeReaction: (flags & flag.reaction) !== 0,
    };
  }

  #firstAfter(revision: number): number {
    return this.#search((page, at) => (page.revisions[at] as number) > revision);
  }

  /** The first row for which `isPast` holds; the end if there is none. */
  #search(isPast: (page: Page, at: number) => boolean): number {
    let [low, high] = [this.#first, this.#end];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (isPast(this.#pageWith(middle), middle % pageRows)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #pageWith(id: number): Page {
    return must(this.#pages.get(Math.floor(id / pageRows)), "a kept row has a page");
  }

  #intern(name: string): string {
    const known = this.#names.get(name);
    if (known === undefined) this.#names.set(name, name);
    return known ?? name;
  }
}

/** FNV-1a; 0 only for the empty string. */
function hashOf(value: string): number {
  return value === "" ? 0 : fnv32Text(value) || 1;
}
