// Who watches one resource, by what they watch of it. Every kubelet watches the pods of its node, and single secrets and config
// maps: a change wakes those whom it may concern, and costs nothing for the thousands of others.
import { byteString, utf8 } from "@keelson/base";
import type { CachedObject } from "./cached-object.ts";
import { nodeOf } from "./pods-by-node.ts";

/** A reader of the history; `wake` is called after each batch of changes that may concern it, and must not throw. */
export type Watcher = { readonly wake: () => void };

/** Where all objects are that a request can mean. `key`: that of one object, or a namespace's prefix with its slash. */
export type Topic =
  | { readonly by: "nothing" }
  | { readonly by: "key"; readonly key: string }
  | { readonly by: "node"; readonly node: string };

export const wholeResource: Topic = { by: "nothing" };

/** The watchers of one topic, and where its latest changes stand in the history. */
export class Audience {
  readonly watchers = new Set<Watcher>();
  /** No change from here up to `#newsFrom` is of the topic, and none from `#newsEnd` on. */
  #quietFrom: number;
  #newsFrom: number;
  #newsEnd: number;

  constructor(end: number) {
    this.#quietFrom = this.#newsFrom = this.#newsEnd = end;
  }

  /** Where a watcher that stands at `position` goes on: it misses nothing of its topic. `end`: of the history. */
  skip(position: number, end: number): number {
    if (position >= this.#newsEnd) return end;
    return position >= this.#quietFrom ? Math.max(position, this.#newsFrom) : position;
  }

  /** `isFirst`: since its watchers were last woken. */
  note(position: number, isFirst: boolean): void {
    if (isFirst) {
      this.#quietFrom = this.#newsEnd;
      this.#newsFrom = position;
    }
    this.#newsEnd = position + 1;
  }
}

export class Watchers {
  readonly #audiences: Readonly<Record<Topic["by"], Map<string, Audience>>> = {
    nothing: new Map(),
    key: new Map(),
    node: new Map(),
  };
  #concerned = new Set<Audience>();

  /** `end`: of the history now. */
  add(watcher: Watcher, topic: Topic, end: number): Audience {
    const audiences = this.#audiences[topic.by];
    const name = nameOf(topic);
    let audience = audiences.get(name);
    if (audience === undefined) audiences.set(name, (audience = new Audience(end)));
    audience.watchers.add(watcher);
    return audience;
  }

  delete(watcher: Watcher, topic: Topic): void {
    const audiences = this.#audiences[topic.by];
    const name = nameOf(topic);
    const watchers = audiences.get(name)?.watchers;
    if (watchers?.delete(watcher) === true && watchers.size === 0) audiences.delete(name);
  }

  /** The change at `position` has made `object` of `previous`. */
  note(position: number, object: CachedObject, previous: CachedObject | undefined): void {
    const { nothing, key, node } = this.#audiences;
    this.#tell(nothing.get(""), position);
    if (key.size > 0) {
      const name = byteString(object.key);
      this.#tell(key.get(name), position);
      this.#tell(key.get(name.slice(0, name.lastIndexOf("/") + 1)), position);
    }
    if (node.size === 0) return;
    for (const pod of previous === undefined ? [object] : [object, previous]) {
      const name = nodeOf(pod);
      if (name !== undefined) this.#tell(node.get(name), position);
      else for (const audience of node.values()) this.#tell(audience, position);
    }
  }

  #tell(audience: Audience | undefined, position: number): void {
    if (audience === undefined) return;
    audience.note(position, !this.#concerned.has(audience));
    this.#concerned.add(audience);
  }

  /** Those whom a change has concerned since the last time. */
  wakeConcerned(): void {
    if (this.#concerned.size === 0) return;
    const concerned = this.#concerned;
    this.#concerned = new Set();
    for (const audience of concerned) wake(audience);
  }

  wakeAll(): void {
    for (const audiences of Object.values(this.#audiences)) for (const audience of audiences.values()) wake(audience);
  }
}

function wake({ watchers }: Audience): void {
  for (const watcher of watchers) watcher.wake();
}

function nameOf(topic: Topic): string {
  if (topic.by === "nothing") return "";
  return topic.by === "key" ? byteString(utf8(topic.key)) : topic.node;
}
