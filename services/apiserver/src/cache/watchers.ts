// The watchers of one resource, indexed by what they watch. Every kubelet watches its node's pods and individual
// Secrets and ConfigMaps, so a change must wake only the watchers that it can affect.
import { byteString, utf8 } from "@keelson/base";
import type { CachedObject } from "./cached-object.ts";
import { nodeOf } from "./pods-by-node.ts";

/** A reader of the history. `wake` is called after each batch of changes that may affect it, and must not throw. */
export type Watcher = { readonly wake: () => void };

/**
 * The set of objects that a request can match. `key` is one object's key, or a namespace prefix with its trailing
 * slash.
 */
export type Topic =
  | { readonly by: "nothing" }
  | { readonly by: "key"; readonly key: string }
  | { readonly by: "node"; readonly node: string };

export const wholeResource: Topic = { by: "nothing" };

/** The watchers of one topic, and the history positions of the topic's latest changes. */
export class WatcherGroup {
  readonly watchers = new Set<Watcher>();
  /** The topic has no changes from this position up to `#changesFrom`, and none from `#changesEnd` on. */
  #quietFrom: number;
  #changesFrom: number;
  #changesEnd: number;

  constructor(end: number) {
    this.#quietFrom = this.#changesFrom = this.#changesEnd = end;
  }

  /**
   * How far a watcher at `position` can skip without missing a change of its topic. `end` is the end of the history.
   */
  skip(position: number, end: number): number {
    if (position >= this.#changesEnd) return end;
    return position >= this.#quietFrom ? Math.max(position, this.#changesFrom) : position;
  }

  /** `isFirst` is true for the first change since the watchers were last woken. */
  note(position: number, isFirst: boolean): void {
    if (isFirst) {
      this.#quietFrom = this.#changesEnd;
      this.#changesFrom = position;
    }
    this.#changesEnd = position + 1;
  }
}

export class Watchers {
  readonly #groups: Readonly<Record<Topic["by"], Map<string, WatcherGroup>>> = {
    nothing: new Map(),
    key: new Map(),
    node: new Map(),
  };
  #affected = new Set<WatcherGroup>();

  get isEmpty(): boolean {
    return Object.values(this.#groups).every((groups) => groups.size === 0);
  }

  /** `end` is the current end of the history. */
  add(watcher: Watcher, topic: Topic, end: number): WatcherGroup {
    const groups = this.#groups[topic.by];
    const name = nameOf(topic);
    let group = groups.get(name);
    if (group === undefined) groups.set(name, (group = new WatcherGroup(end)));
    group.watchers.add(watcher);
    return group;
  }

  delete(watcher: Watcher, topic: Topic): void {
    const groups = this.#groups[topic.by];
    const name = nameOf(topic);
    const watchers = groups.get(name)?.watchers;
    if (watchers?.delete(watcher) === true && watchers.size === 0) groups.delete(name);
  }

  /** Records the change from `previous` to `object` at `position`. */
  note(position: number, object: CachedObject, previous: CachedObject | undefined): void {
    const { nothing, key, node } = this.#groups;
    this.#mark(nothing.get(""), position);
    if (key.size > 0) {
      const name = byteString(object.key);
      this.#mark(key.get(name), position);
      this.#mark(key.get(name.slice(0, name.lastIndexOf("/") + 1)), position);
    }
    if (node.size === 0) return;
    for (const pod of previous === undefined ? [object] : [object, previous]) {
      const name = nodeOf(pod);
      if (name !== undefined) this.#mark(node.get(name), position);
      else for (const group of node.values()) this.#mark(group, position);
    }
  }

  #mark(group: WatcherGroup | undefined, position: number): void {
    if (group === undefined) return;
    group.note(position, !this.#affected.has(group));
    this.#affected.add(group);
  }

  /** Wakes the watchers affected by changes since the last call. */
  wakeAffected(): void {
    if (this.#affected.size === 0) return;
    const affected = this.#affected;
    this.#affected = new Set();
    for (const group of affected) wake(group);
  }

  wakeAll(): void {
    for (const groups of Object.values(this.#groups)) for (const group of groups.values()) wake(group);
  }
}

function wake({ watchers }: WatcherGroup): void {
  for (const watcher of watchers) watcher.wake();
}

function nameOf(topic: Topic): string {
  if (topic.by === "nothing") return "";
  return topic.by === "key" ? byteString(utf8(topic.key)) : topic.node;
}
