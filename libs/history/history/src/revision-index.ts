// An in-memory index of the kept history: one row for each change of an object, without its value. Rows are linked to
// the object's previous change and to the changes that they caused, so a query follows links and never scans for them.
// It is derived from the store alone, and is rebuilt by scanning it.
import { fnv32Offset, fnv32Text, text } from "@keelson/base";
import type { WriteCause } from "@keelson/etcd-client";
import type { ObjectRef } from "@keelson/findings/object-ref";
import type { storepb } from "@keelson/wire";
import { causeOfKey, commandOf, isByComponent, mayBeReaction, parseCause } from "./cause.ts";
import { type Collection, Collections } from "./index/collections.ts";
import { pageIds } from "./index/row-page.ts";
import { type Place, RowTable } from "./index/row-table.ts";
import { indexBytesDefault } from "./limits.ts";

export type ChangeType = "create" | "update" | "delete";

/** One change of one object. Row ids increase with the revision. */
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

/** A page of the store's scan. With an archive, `compactedRevision` is where the archive begins. */
export type Scanned = Pick<storepb.ScanResponse, "revisions" | "compactedRevision" | "currentRevision"> & {
  /** Up to this revision, the store may have dropped renewals of Leases. */
  readonly thinnedRevision?: number;
  /** The time of `compactedRevision`, if a recording began there. */
  readonly startMs?: number | undefined;
};

export type IndexOptions = {
  /** Beyond this much memory, the oldest rows are dropped. */
  readonly bytesMax?: number;
  /** For the hashes of names. */
  readonly seed?: number;
};

/** What queries use of the index. */
export type IndexView = Omit<
  RevisionIndex,
  "add" | "addRevision" | "thin" | "bytes" | "isFull" | "unthinned" | "storeStart"
>;

const flag = { create: 1, delete: 2, component: 4, status: 8, reaction: 16 } as const;

export class RevisionIndex {
  readonly #rows = new RowTable<Collection>();
  readonly #collections: Collections;
  readonly #bytesMax: number;
  #revision = 0;
  #compacted = 0;
  #storeStart = 0;
  #thinned = 0;
  /** As the member that answered last has it. */
  #storeThinned = 0;
  /** Up to this revision, the index has no more rows than the store. */
  #followedThinning = 0;
  #timeMs = 0;
  #startMs: number | undefined;

  constructor({ bytesMax = indexBytesDefault, seed = fnv32Offset }: IndexOptions = {}) {
    this.#collections = new Collections(this.#rows, seed);
    this.#bytesMax = bytesMax;
  }

  /** Every revision up to this one has been added. */
  get revision(): number {
    return this.#revision;
  }

  /** Where the history begins, or 0. The state of this revision can be read, but its change cannot. */
  get compacted(): number {
    return this.#compacted;
  }

  /** Nothing has been dropped since the cluster was created, or since its recording began. */
  get isWhole(): boolean {
    return this.#compacted === 0 || this.#startMs !== undefined;
  }

  /** Up to this revision, renewals of Leases may be missing; 0 if none is. */
  get thinned(): number {
    return this.#thinned;
  }

  /** Where the store's history begins. It is before `compacted` if the index is full. */
  get storeStart(): number {
    return this.#storeStart;
  }

  /** Rows that the store still has were dropped for lack of memory. */
  get isFull(): boolean {
    return this.#compacted > this.#storeStart;
  }

  /** An estimate of the memory in use. */
  get bytes(): number {
    return this.#rows.bytes + this.#collections.bytes;
  }

  /** The revisions that the store has thinned since they were added; `after` is excluded. Pass their scan to `thin`. */
  get unthinned(): { readonly after: number; readonly until: number } | undefined {
    const [after, until] = [
      Math.max(this.#followedThinning, this.#compacted),
      Math.min(this.#storeThinned, this.#revision),
    ];
    return after < until ? { after, until } : undefined;
  }

  /** Adds the next revisions, and drops those that have left the history. */
  add({ revisions, compactedRevision, currentRevision, thinnedRevision = 0, startMs }: Scanned): void {
    const isThinnedAlike = Math.max(this.#followedThinning, compactedRevision) >= this.#revision;
    for (const revision of revisions) this.addRevision(revision);
    if (revisions.length === 0) this.#revision = Math.max(this.#revision, currentRevision);
    this.#thinned = Math.max(this.#thinned, thinnedRevision);
    this.#storeThinned = thinnedRevision;
    if (isThinnedAlike)
      this.#followedThinning = Math.max(this.#followedThinning, Math.min(thinnedRevision, this.#revision));
    this.#storeStart = Math.max(this.#storeStart, compactedRevision);
    this.#dropThrough(compactedRevision);
    while (this.bytes > this.#bytesMax && this.#rows.end - this.#rows.first > pageIds)
      this.#dropThrough(this.#row(this.#rows.from(this.#rows.first + pageIds - 1))?.revision ?? this.#revision);
    this.#startMs = this.isFull ? undefined : startMs;
  }

  /** Adds the next revision. One that the index has already is ignored. */
  addRevision({ revision, cause, keys }: storepb.ScannedRevision): void {
    if (revision <= this.#revision) return;
    const parsed = parseCause(cause);
    this.#timeMs = parsed.at ?? this.#timeMs;
    for (const [position, { key: bytes, version }] of keys.entries()) {
      const key = text(bytes);
      this.#append(revision, key, version, causeOfKey(parsed, key, position));
    }
    this.#revision = revision;
  }

  /**
   * Removes the rows from the start of `unthinned` up to `until` whose revisions the store no longer has. An object's
   * last row stays, and so does one that has a cause: other rows are found through them.
   */
  thin(until: number, kept: ReadonlySet<number>): void {
    const rows = this.#rows;
    const removed = new Set<number>();
    // Of each removed row whose object's next row has not been reached: the row before it, or -1.
    const replacements = new Map<number, number>();
    for (let place = this.#after(this.#followedThinning); place !== undefined; place = rows.from(place.id + 1)) {
      const { id, page, at } = place;
      const { revisions, previous, parents } = page.columns;
      const revision = revisions[at] as number;
      if (revision > until && replacements.size === 0) break;
      const linked = previous[at] === 0 ? -1 : id - (previous[at] as number);
      const earlier = replacements.get(linked) ?? linked;
      replacements.delete(linked);
      previous[at] = earlier === -1 ? 0 : id - earlier;
      const isGone = revision <= until && !kept.has(revision);
      if (!isGone || parents[at] !== 0 || page.ownerAt(at).lastRows.get(page.nameAt(at)) === id) continue;
      removed.add(id);
      replacements.set(id, earlier);
    }
    rows.remove(removed);
    this.#followedThinning = until;
  }

  /** The row of a revision; of one that changed several objects, the first. */
  at(revision: number): Row | undefined {
    return this.#row(this.#placeOf(revision));
  }

  /**
   * The rows after revision `after` up to `until`, oldest first. `within` gets a resource in a namespace, without a name,
   * and the rows of those that it rejects are passed over many times faster than a caller could.
   */
  *forward(
    after: number,
    until = Infinity,
    within: (collection: ObjectRef) => boolean = () => true,
  ): IteratorObject<Row, undefined> {
    const rows = this.#rows;
    const end = until > this.#revision ? Infinity : rows.firstAbove("revisions", until);
    const isWanted = ({ ref }: Collection): boolean => within(ref);
    for (let id = rows.firstAbove("revisions", after); ;) {
      const row = this.#row(rows.wantedFrom(id, end, isWanted));
      if (row === undefined || row.revision > until) return;
      yield row;
      id = row.id + 1;
    }
  }

  /** The rows from revision `until` back to the one after `after`. */
  *backward(until: number, after = 0): IteratorObject<Row, undefined> {
    const rows = this.#rows;
    const last = rows.before(rows.firstAbove("revisions", until));
    for (let row = this.#row(last); row !== undefined; row = this.#row(rows.before(row.id))) {
      if (row.revision <= after) return;
      yield row;
    }
  }

  /** The changes of one key, newest first, including those of earlier objects with the same name. */
  *changesOf(key: string): IteratorObject<Row, undefined> {
    const last = this.#rows.find(this.#collections.lastRowOf(key));
    for (let row = this.#row(last); row !== undefined; row = this.previousOf(row)) yield row;
  }

  /**
   * The last change of each object of a resource in a namespace (empty: in all) whose name starts with `prefix.name`,
   * newest first within a namespace. Deleted objects are included.
   */
  *lastChangesOf(prefix: ObjectRef): IteratorObject<Row, undefined> {
    for (const { lastRows } of this.#collections.matching(prefix))
      for (const id of lastRows.ids().sort().reverse()) {
        const place = this.#rows.find(id);
        const row = place?.page.nameAt(place.at).startsWith(prefix.name) === true ? this.#row(place) : undefined;
        if (row !== undefined) yield row;
      }
  }

  previousOf({ id, key }: Row): Row | undefined {
    const place = this.#rows.find(id);
    if (place !== undefined) return this.#row(this.#rows.follow(place, "previous"));
    // The row was thinned while its query waited.
    return id < this.#rows.first ? undefined : this.changesOf(key).find((row) => row.id < id);
  }

  /** The change that the writer said it reacted to. */
  parentOf({ id }: Row): Row | undefined {
    const place = this.#rows.find(id);
    return this.#row(place && this.#rows.follow(place, "parents"));
  }

  /** The changes whose writers said that they reacted to this one, newest first. */
  *childrenOf({ id }: Row): IteratorObject<Row, undefined> {
    const parent = this.#rows.find(id);
    for (let place = parent && this.#rows.follow(parent, "lastChildren"); place !== undefined;) {
      yield rowAt(place);
      place = this.#rows.follow(place, "previousSiblings");
    }
  }

  /** The last revision that was requested at or before a time; undefined if the history starts later. */
  revisionAt(timeMs: number): number | undefined {
    const id = this.#rows.firstAbove("times", timeMs);
    const last = this.#row(this.#rows.before(id));
    if (last === undefined && timeMs >= (this.#startMs ?? Infinity)) return this.#compacted;
    if (last === undefined || last.timeMs === 0) return undefined;
    return this.#rows.from(id) === undefined ? this.#revision : last.revision;
  }

  /** The time of the oldest change that has one. */
  get oldestTimeMs(): number | undefined {
    return this.#startMs ?? this.#row(this.#rows.from(this.#rows.firstAbove("times", 0)))?.timeMs;
  }

  #append(revision: number, key: string, version: number, cause: WriteCause): void {
    const collection = this.#collections.open(key);
    if (collection === undefined) return;
    const name = key.slice(collection.prefix.length);
    const user = cause.actor ?? "";
    const stated = cause.parent === undefined ? undefined : this.#placeOf(cause.parent);
    const place = this.#rows.append();
    const { id, page, at } = place;
    const { columns } = page;
    const previous = this.#rows.find(this.#collections.setLastRow(collection, name, id));
    columns.revisions[at] = revision;
    columns.times[at] = this.#timeMs;
    columns.objects[at] =
      previous?.page === page ? (columns.objects[previous.at] as number) : page.addObject(collection, name);
    columns.users[at] = page.addUser(user);
    columns.commands[at] = hashOf(commandOf(cause));
    columns.flags[at] =
      (version === 1 ? flag.create : version === 0 ? flag.delete : 0) |
      (isByComponent(cause) ? flag.component : 0) |
      (cause.subresource === "status" ? flag.status : 0) |
      (mayBeReaction(cause) ? flag.reaction : 0);
    columns.previous[at] = previous === undefined ? 0 : id - previous.id;
    // A kubelet states no cause when it removes a pod that has stopped. It does so because of the pod's last change.
    const isRemoval = cause.parent === undefined && version === 0 && user.startsWith("system:node:");
    const parent = isRemoval ? previous : stated;
    if (parent !== undefined && revisionOf(parent) < revision) link(parent, place);
  }

  #dropThrough(compacted: number): void {
    if (compacted <= this.#compacted) return;
    this.#rows.dropBefore(this.#rows.firstAbove("revisions", compacted));
    this.#collections.prune();
    this.#compacted = compacted;
  }

  #after(revision: number): Place<Collection> | undefined {
    return this.#rows.from(this.#rows.firstAbove("revisions", revision));
  }

  #placeOf(revision: number): Place<Collection> | undefined {
    const place = this.#after(revision - 1);
    return place !== undefined && revisionOf(place) === revision ? place : undefined;
  }

  #row(place: Place<Collection> | undefined): Row | undefined {
    return place && rowAt(place);
  }
}

function rowAt({ id, page, at }: Place<Collection>): Row {
  const { columns } = page;
  const { prefix, ref } = page.ownerAt(at);
  const name = page.nameAt(at);
  const flags = columns.flags[at] as number;
  return {
    id,
    revision: columns.revisions[at] as number,
    timeMs: columns.times[at] as number,
    key: prefix + name,
    ref: { group: ref.group, resource: ref.resource, namespace: ref.namespace, name },
    type: (flags & flag.create) !== 0 ? "create" : (flags & flag.delete) !== 0 ? "delete" : "update",
    user: page.userAt(at),
    command: columns.commands[at] as number,
    isByComponent: (flags & flag.component) !== 0,
    isStatus: (flags & flag.status) !== 0,
    mayBeReaction: (flags & flag.reaction) !== 0,
  };
}

function revisionOf({ page, at }: Place<Collection>): number {
  return page.columns.revisions[at] as number;
}

function link(parent: Place<Collection>, child: Place<Collection>): void {
  const { lastChildren } = parent.page.columns;
  const { parents, previousSiblings } = child.page.columns;
  const sibling = lastChildren[parent.at] as number;
  parents[child.at] = child.id - parent.id;
  previousSiblings[child.at] = sibling === 0 ? 0 : child.id - (parent.id + sibling);
  lastChildren[parent.at] = child.id - parent.id;
}

/** FNV-1a; 0 only for the empty string. */
function hashOf(value: string): number {
  return value === "" ? 0 : fnv32Text(value) || 1;
}
