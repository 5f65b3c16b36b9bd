// The objects of one resource and their recent changes. Changes are applied synchronously, so readers see state and
// history at the same revision. A watcher is a position in the history.
import { Deque, emptyBytes, equalBytes, firstPassing, OrderedMap, startsWithBytes } from "@keelson/base";
import { erasesPrefix } from "@keelson/wire";
import { historyAgeMs, historyEventsMax, historyEventsMin } from "../limits.ts";
import type { CachedObject } from "./cached-object.ts";
import { PodsByNode } from "./pods-by-node.ts";
import { Watchers } from "./watchers.ts";

export type ChangeType = "ADDED" | "MODIFIED" | "DELETED";

export type Change = {
  readonly type: ChangeType;
  readonly revision: number;
  /** After the change; for DELETED the last state, at the revision of the deletion. */
  readonly object: CachedObject;
  /** Before the change; undefined for ADDED. */
  readonly previous: CachedObject | undefined;
  readonly atMs: number;
};

export class Collection {
  /** As resourceOfKey names it. */
  readonly name: string;
  readonly objects = new OrderedMap<CachedObject>();
  readonly watchers = new Watchers();
  /** Revision of the newest change; at least the revision of the snapshot. */
  lastRevision: number;
  readonly #history = new Deque<Change>();
  /** Sequence number of the first change in the history. */
  #firstSequence = 0;
  /** Every change with a greater revision is in the history. */
  #historyStart: number;
  /** Built on first use, from `unread`. Changes are applied to it from the start. */
  #byNode: { readonly index: PodsByNode; readonly unread: Iterator<[Uint8Array, CachedObject]> } | undefined;

  constructor(name: string, revision: number) {
    this.name = name;
    this.lastRevision = revision;
    this.#historyStart = revision;
  }

  /**
   * The revision in the middle of the history. A watcher that resumes there can pause for a while before its position
   * is evicted.
   */
  get middle(): number {
    const half = this.#history.size >> 1;
    return half === 0 ? this.#historyStart : this.#history.at(half - 1).revision;
  }

  get historySize(): number {
    return this.#history.size;
  }

  /** Position after the newest change. */
  get end(): number {
    return this.#firstSequence + this.#history.size;
  }

  /** Adds up to `count` more pods to the index by node, which parses them. Returns true once it is complete. */
  indexByNode(count: number): boolean {
    this.#byNode ??= { index: new PodsByNode(), unread: this.objects.range(emptyBytes, undefined) };
    for (let added = 0; added < count; added++) {
      const next = this.#byNode.unread.next();
      if (next.done === true) return true;
      this.#byNode.index.add(next.value[1]);
    }
    return false;
  }

  /** The pods of one node, in key order. */
  onNode(node: string): readonly CachedObject[] {
    this.indexByNode(Number.POSITIVE_INFINITY);
    return this.#byNode?.index.on(node) ?? [];
  }

  put(next: CachedObject, nowMs: number): void {
    const previous = this.objects.set(next.key, next);
    this.#byNode?.index.add(next);
    this.#record({
      type: previous === undefined ? "ADDED" : "MODIFIED",
      revision: next.revision,
      object: next,
      previous,
      atMs: nowMs,
    });
  }

  remove(key: Uint8Array, revision: number, nowMs: number): void {
    const previous = this.objects.get(key);
    if (previous === undefined) return;
    this.objects.delete(key);
    this.#record({ type: "DELETED", revision, object: previous.at(revision), previous, atMs: nowMs });
  }

  /** The position of the first change after `revision`; undefined when the history does not reach back that far. */
  positionAfter(revision: number): number | undefined {
    if (revision < this.#historyStart) return undefined;
    const history = this.#history;
    return this.#firstSequence + firstPassing(0, history.size, (at) => history.at(at).revision > revision);
  }

  /** The change at a position below `end`; undefined when it has been dropped meanwhile. */
  changeAt(position: number): Change | undefined {
    const index = position - this.#firstSequence;
    return index < 0 || index >= this.#history.size ? undefined : this.#history.at(index);
  }

  #record(change: Change): void {
    const { object, previous } = change;
    if (previous !== undefined) this.#byNode?.index.delete(previous);
    this.watchers.note(this.end, object, previous);
    previous?.shrink();
    this.#history.pushBack(change);
    this.lastRevision = change.revision;
    while (
      this.#history.size > historyEventsMax ||
      (this.#history.size > historyEventsMin && this.#oldestIsStale(change.atMs))
    )
      this.#dropOldest();
  }

  /** Drops the history up to the last change that an erasure of `key` covers, so that no watch can replay it from here. */
  forget(key: Uint8Array): void {
    const isCovered = erasesPrefix(key) ? startsWithBytes : equalBytes;
    let last = this.#history.size - 1;
    while (last >= 0 && !isCovered(this.#history.at(last).object.key, key)) last--;
    for (; last >= 0; last--) this.#dropOldest();
  }

  #dropOldest(): void {
    const dropped = this.#history.popFront();
    // Watchers may have parsed these past states.
    dropped?.previous?.shrink();
    if (dropped?.type === "DELETED") dropped.object.shrink();
    this.#firstSequence++;
    this.#historyStart = dropped?.revision ?? this.#historyStart;
  }

  #oldestIsStale(nowMs: number): boolean {
    const oldest = this.#history.peekFront();
    return oldest !== undefined && nowMs - oldest.atMs > historyAgeMs;
  }
}
