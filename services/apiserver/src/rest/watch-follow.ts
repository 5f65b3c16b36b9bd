// The long-running part of a watch: a position in one resource's history. Each change is written to all watchers in the
// event loop turn in which the cache applies it, without a promise or timer per event. Backpressure pauses only the
// affected watch.
import type { FailureStatus, Kind, KindTable } from "@keelson/api";
import type { HttpResponse, Timer } from "@keelson/ports";
import type { CachedObject } from "../cache/cached-object.ts";
import type { Change, Collection } from "../cache/collection.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Watcher, WatcherGroup } from "../cache/watchers.ts";
import { bookmarkEveryMs, watchEventsPerTurn } from "../limits.ts";
import type { ApiserverWorld } from "../world.ts";
import { type ListParts, prepareAll } from "./list.ts";
import type { ObjectSelector } from "./selectors.ts";
import type { EventWriter } from "./watch-events.ts";

export type WatchFollowParts = ListParts & {
  readonly cache: WatchCache;
  readonly draining: () => boolean;
  readonly kinds: () => KindTable;
  readonly onDrain: (callback: () => void) => () => void;
  readonly world: Pick<ApiserverWorld, "clock">;
};

export type FollowOptions = {
  readonly kind: Kind;
  readonly collection: Collection;
  /** The first change that the client does not have. */
  readonly position: number;
  /** Nothing up to this revision is sent. */
  readonly after: number;
  readonly response: HttpResponse;
  readonly writer: EventWriter;
  readonly prefix: Uint8Array;
  readonly selector: ObjectSelector;
  readonly timeoutMs: number;
  /** Sends a bookmark; undefined if the client does not allow bookmarks. */
  readonly bookmark: ((revision: number) => void) | undefined;
  /** Sends a bookmark as soon as a resumed watch has caught up, since nothing may have changed for hours. */
  readonly bookmarkFirst: boolean;
};

/** Resolves when the client disconnects, the watch times out, the server drains, or the watch cannot continue. */
export function follow(parts: WatchFollowParts, what: FollowOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    new ChangeFollower(parts, what, { resolve, reject }).start();
  });
}

type End = { readonly resolve: () => void; readonly reject: (error: unknown) => void };

/** How long before the timeout the last bookmark is sent. */
const bookmarkLeadMs = 2_000;

class ChangeFollower implements Watcher {
  readonly #parts: WatchFollowParts;
  readonly #what: FollowOptions;
  readonly #end: End;
  readonly #deadlineMs: number;
  readonly #group: WatcherGroup;
  #position: number;
  /** Changes up to here have been converted to the version that is watched. */
  #prepared = 0;
  #bookmarkMs: number;
  /** Set while waiting for the next bookmark or the timeout. */
  #timer: Timer | undefined;
  #isWaiting = false;
  #isOver = false;
  #forget: (() => void) | undefined;

  constructor(parts: WatchFollowParts, what: FollowOptions, end: End) {
    this.#parts = parts;
    this.#what = what;
    this.#end = end;
    this.#position = what.position;
    this.#group = what.collection.watchers.add(this, what.selector.topic, what.collection.end);
    const now = parts.world.clock.monoMs();
    this.#deadlineMs = now + what.timeoutMs;
    this.#bookmarkMs = now + (what.bookmarkFirst ? 0 : bookmarkEveryMs);
  }

  start(): void {
    const wake = (): void => this.wake();
    this.#forget = this.#parts.onDrain(wake);
    this.#what.response.onClose(wake);
    this.wake();
  }

  /** Called when there may be new changes to send. */
  wake(): void {
    if (this.#isWaiting || this.#isOver) return;
    try {
      if (!this.#advance()) this.#finish(this.#end.resolve);
    } catch (error) {
      this.#finish(() => this.#end.reject(error));
    }
  }

  #finish(tell: () => void): void {
    this.#isOver = true;
    this.#what.collection.watchers.delete(this, this.#what.selector.topic);
    this.#forget?.();
    this.#timer?.cancel();
    tell();
  }

  /** Returns false if the watch has ended. */
  #advance(): boolean {
    const { collection, response } = this.#what;
    const parts = this.#parts;
    if (response.closed || parts.draining() || parts.cache.collection(collection.name) !== collection) return false;
    this.#position = this.#group.skip(this.#position, collection.end);
    const isPrepared = this.#prepared > this.#position;
    const last = isPrepared ? this.#prepared : Math.min(collection.end, this.#position + watchEventsPerTurn);
    if (!isPrepared && this.#prepare(last)) return true;
    const written = this.#write(last);
    if (written === "gone") return false; // too slow: its position was evicted from the history
    const isThere = this.#position >= collection.end;
    // Deliver the deletions of all custom resources before ending the watch of a deleted CRD.
    if (isThere && !this.#isServed()) return false;
    if (this.#timer === undefined && parts.world.clock.monoMs() >= this.#deadlineMs) return false;
    if (written === "full") this.#wait(response.drained());
    else if (!isThere) this.#wait(new Promise((resolve) => parts.world.clock.soon(resolve)));
    else if (this.#timer === undefined) this.#scheduleBookmark();
    return true;
  }

  /** Pauses writing until the promise resolves. */
  #wait(until: Promise<void>): void {
    this.#isWaiting = true;
    const goOn = (): void => {
      this.#isWaiting = false;
      this.wake();
    };
    until.then(goOn, (error: unknown) => this.#finish(() => this.#end.reject(error)));
  }

  /** Writes changes up to `last`. */
  #write(last: number): "all" | "full" | "gone" {
    const { collection, after, prefix, selector, writer } = this.#what;
    const { matches } = selector;
    while (this.#position < last) {
      const change = collection.changeAt(this.#position);
      if (change === undefined) return "gone";
      this.#position++;
      if (change.revision <= after || !startsWith(change.object.key, prefix)) continue;
      const { previous } = change;
      const now = change.type !== "DELETED" && matches(change.object);
      const before = previous !== undefined && matches(previous);
      if (!now && !before) continue;
      const isWritable = now
        ? writer.event(before ? "MODIFIED" : "ADDED", change.object)
        : writer.event("DELETED", lastOf(change));
      if (!isWritable) return "full";
    }
    return "all";
  }

  /** Starts webhook conversion of the pending objects. True while it is in progress. */
  #prepare(last: number): boolean {
    const { kind, collection, writer } = this.#what;
    if (kind.custom?.conversion === undefined || this.#position >= last) return false;
    const objects: CachedObject[] = [];
    for (let position = this.#position; position < last; position++) {
      const change = collection.changeAt(position);
      if (change !== undefined) objects.push(change.object, ...(change.previous === undefined ? [] : [lastOf(change)]));
    }
    const prepare = async (): Promise<void> => {
      const failed: FailureStatus | undefined = await prepareAll(this.#parts, kind, objects);
      this.#prepared = last;
      if (failed === undefined) return;
      writer.error(failed);
      this.#finish(this.#end.resolve);
    };
    this.#wait(prepare());
    return true;
  }

  /** A change to a CRD ends the watches of its resource, so that clients reconnect and see the new definition. */
  #isServed(): boolean {
    const { custom, group, version, resource } = this.#what.kind;
    if (custom === undefined) return true;
    return this.#parts.kinds().byResource(group, version, resource)?.custom?.variant === custom.variant;
  }

  /** Sends a bookmark if one is due, and sets the next timer. */
  #scheduleBookmark(): void {
    const { clock } = this.#parts.world;
    const { after, bookmark } = this.#what;
    const now = clock.monoMs();
    const lastBookmarkMs = this.#deadlineMs - bookmarkLeadMs;
    const isLast = now >= lastBookmarkMs;
    if (now >= this.#bookmarkMs || isLast) {
      bookmark?.(Math.max(after, this.#parts.cache.revision));
      this.#bookmarkMs = now + bookmarkEveryMs;
    }
    const next = isLast ? this.#deadlineMs : Math.min(lastBookmarkMs, this.#bookmarkMs);
    this.#timer = clock.after(Math.max(1, next - now), () => {
      this.#timer = undefined;
      this.wake();
    });
  }
}

const lasts = new WeakMap<Change, CachedObject>();

/** The last state of the object, at the revision of the change that removed it. */
function lastOf(change: Change): CachedObject {
  if (change.type === "DELETED") return change.object;
  const known = lasts.get(change) ?? (change.previous as CachedObject).at(change.revision);
  lasts.set(change, known);
  return known;
}

/** Compares from the end, where keys of one resource differ. */
function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  if (key.length < prefix.length) return false;
  for (let i = prefix.length - 1; i >= 0; i--) if (key[i] !== prefix[i]) return false;
  return true;
}
