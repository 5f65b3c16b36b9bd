// Reads one resource at the revision that a list or the start of a watch asks for: from the cache if it holds exactly
// that state, else from the store.
import { AppError, compareBytes, startsWithBytes, text, utf8 } from "@keelson/base";
import {
  expired,
  type FailureStatus,
  type JsonObject,
  type Kind,
  resourceExpired,
  storagePrefix,
  tooLargeResourceVersion,
} from "@keelson/api";
import { type EtcdClient, prefixRange } from "@keelson/etcd-client";
import { type Lost, whyLost } from "@keelson/history";
import { type ContinueToken, encodeContinue, type ListOptions } from "@keelson/rest";
import { isErasedValue } from "@keelson/wire";
import { CachedObject } from "../cache/cached-object.ts";
import { collectionOf } from "../cache/collection-of.ts";
import type { Collection } from "../cache/collection.ts";
import { indexByNode } from "../cache/index-by-node.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Topic } from "../cache/watchers.ts";
import { futureRevisionWaitMs, selectedPerTurn, storePageKeys } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";
import type { ObjectSelector } from "./selectors.ts";
import { listTurns } from "./list-turns.ts";

export type ReadStateParts = {
  readonly cache: WatchCache;
  readonly objects: ObjectStore;
  readonly store: EtcdClient;
  readonly world: Pick<ApiserverWorld, "clock">;
};

export type RequestedRevision =
  /** A consistent read, confirmed with the store. */
  | { readonly kind: "newest" }
  | { readonly kind: "any" }
  | { readonly kind: "atLeast"; readonly revision: number }
  | { readonly kind: "exact"; readonly revision: number };

export type PageRequest = {
  readonly kind: Kind;
  /** Empty: all namespaces. */
  readonly namespace: string;
  /** First key, relative to the list's prefix; empty at the beginning. */
  readonly start: string;
  /** 0: everything. */
  readonly limit: number;
  readonly selector: ObjectSelector;
  /** Reads an earlier revision in place of the store. */
  readonly past?: Pick<EtcdClient, "range"> | undefined;
};

/** Matching objects in key order. */
export type Page = {
  readonly revision: number;
  readonly objects: readonly CachedObject[];
  /** Where the next page starts, relative to the prefix; undefined when this was the last. */
  readonly next: string | undefined;
  /** Number of objects after this page, if there is no selector. Undefined if they were not counted. */
  readonly remaining: number | undefined;
  /** With `past`: why the contents of objects are lost, also of those that the selector might have matched. */
  readonly lost?: ReadonlySet<Lost>;
  /** With `past`: the keys of the objects that are left out, because their version of that revision is erased. */
  readonly erased?: readonly string[];
};

/** The resource version semantics of a list without a continue token. */
export function requestedRevisionOf(options: ListOptions): RequestedRevision {
  const { resourceVersion, match, limit } = options;
  if (resourceVersion === undefined) return { kind: "newest" };
  if (resourceVersion === 0) return { kind: "any" };
  if (match === "Exact" || (match === "" && limit > 0)) return { kind: "exact", revision: resourceVersion };
  return { kind: "atLeast", revision: resourceVersion };
}

/** Reads one page. After its awaits the cache is read in one step, so that page and revision belong together. */
export async function readPage(
  parts: ReadStateParts,
  wanted: RequestedRevision,
  request: PageRequest,
): Promise<Outcome<Page>> {
  const { cache } = parts;
  if (request.selector.topic.by === "node") await indexByNode(collectionOf(cache, request.kind), parts.world.clock);
  switch (wanted.kind) {
    case "any":
      return { ok: true, value: await pageFromCache(parts, request, cache.revision) };
    case "newest":
      if (await parts.objects.catchUp())
        return { ok: true, value: await pageFromCache(parts, request, cache.revision) };
      return { ok: true, value: await pageFromStore(parts, request, 0) };
    case "atLeast":
    case "exact":
      if (!(await cache.reached(wanted.revision, futureRevisionWaitMs))) {
        return { ok: false, status: tooLargeResourceVersion(wanted.revision, cache.revision) };
      }
      if (wanted.kind === "atLeast") return { ok: true, value: await pageFromCache(parts, request, cache.revision) };
      if (collectionOf(parts.cache, request.kind).lastRevision <= wanted.revision) {
        const page = await pageFromCache(parts, request, wanted.revision);
        return { ok: true, value: request.past === undefined ? page : withoutErased(page) };
      }
      return pageAtRevision(parts, request, wanted.revision);
  }
}

/**
 * Reads a later page at the first page's revision. If that is compacted, returns 410 with a token for an inconsistent
 * continuation.
 */
export async function readNextPage(
  parts: ReadStateParts,
  token: ContinueToken,
  request: PageRequest,
): Promise<Outcome<Page>> {
  if (token.revision < 0) return readPage(parts, { kind: "newest" }, request);
  const read = await readPage(parts, { kind: "exact", revision: token.revision }, request);
  if (read.ok || read.status.code !== 410) return read;
  const status = expired(
    "The provided continue parameter is too old to display a consistent list result. You can start a new list without " +
      "the continue parameter, or use the continue token in this response to retrieve the remainder of the results. " +
      "Continuing with the provided token results in an inconsistent list - objects that were created, modified, or " +
      "deleted between the time the first chunk was returned and now may show up in the list.",
  );
  const next: FailureStatus["metadata"] & { readonly continue: string } = {
    continue: encodeContinue({ revision: -1, start: token.start }),
  };
  return { ok: false, status: { ...status, metadata: next } };
}

/**
 * Cached objects are immutable, so the page consists of those present now. Evaluating a selector over a long list
 * yields to the event loop, so the remaining candidates are copied before the first yield.
 */
async function pageFromCache(parts: ReadStateParts, request: PageRequest, revision: number): Promise<Page> {
  const { matches, selective } = request.selector;
  const prefix = storagePrefix(request.kind, request.namespace);
  const found: CachedObject[] = [];
  const turns = listTurns(parts.world.clock);
  let { entries, remaining } = candidatesOf(collectionOf(parts.cache, request.kind), request);
  for (let read = 0; ; read++, remaining--) {
    const entry = entries.next();
    if (entry.done === true) break;
    if (request.limit > 0 && found.length === request.limit)
      return { revision, objects: found, next: nextStart(prefix, found), remaining };
    const object = entry.value[1];
    if (matches(object)) found.push(object);
    if (!selective || read === 0 || read % selectedPerTurn !== 0 || !turns.isOver) continue;
    if (read === selectedPerTurn) entries = [...entries].values();
    await turns.next();
  }
  return { revision, objects: found, next: undefined, remaining: 0 };
}

type Candidates = {
  readonly entries: IterableIterator<readonly [Uint8Array, CachedObject]>;
  readonly remaining: number;
};

/** All objects that the selector could match, in key order, from the start of the page. */
function candidatesOf(collection: Collection, { kind, namespace, start, selector }: PageRequest): Candidates {
  const { objects } = collection;
  const prefix = storagePrefix(kind, namespace);
  const { from, end } = prefixRange(prefix);
  const first = utf8(prefix + start);
  const few = fewOf(collection, selector.topic);
  if (few === undefined)
    return { entries: objects.range(first, end), remaining: objects.rank(end) - objects.rank(first) };
  const entries = few
    .filter(({ key }) => startsWithBytes(key, from) && compareBytes(key, first) >= 0)
    .map((object) => [object.key, object] as const);
  return { entries: entries.values(), remaining: entries.length };
}

/** Undefined when the topic is a range of keys. */
function fewOf(collection: Collection, topic: Topic): readonly CachedObject[] | undefined {
  if (topic.by === "node") return collection.onNode(topic.node);
  if (topic.by === "nothing" || topic.key.endsWith("/")) return undefined;
  const one = collection.objects.get(utf8(topic.key));
  return one === undefined ? [] : [one];
}

async function pageAtRevision(parts: ReadStateParts, request: PageRequest, revision: number): Promise<Outcome<Page>> {
  try {
    return { ok: true, value: await pageFromStore(parts, request, revision) };
  } catch (error) {
    if (error instanceof AppError && error.code === "store.compacted") return { ok: false, status: resourceExpired() };
    if (error instanceof AppError && error.code === "store.future") {
      return { ok: false, status: tooLargeResourceVersion(revision, parts.cache.revision) };
    }
    throw error;
  }
}

async function pageFromStore(parts: ReadStateParts, request: PageRequest, atRevision: number): Promise<Page> {
  const prefix = storagePrefix(request.kind, request.namespace);
  const { topic } = request.selector;
  const named = topic.by === "key" && !topic.key.endsWith("/") ? topic.key : "";
  const isOne = request.start === "" && named.startsWith(prefix);
  const end = isOne ? utf8(`${named}\0`) : prefixRange(prefix).end;
  const found: CachedObject[] = [];
  const lost = new Set<Lost>();
  const erased: string[] = [];
  let from = utf8(isOne ? named : prefix + request.start);
  let revision = atRevision;
  for (;;) {
    const read = await (request.past ?? parts.store).range(from, end, { revision, limit: storePageKeys });
    if (revision === 0) revision = read.revision;
    for (const [index, entry] of read.entries.entries()) {
      if (request.limit > 0 && found.length === request.limit) {
        const remaining = read.isUncounted === true ? undefined : read.count - index;
        return { revision, objects: found, next: nextStart(prefix, found), remaining, lost, erased };
      }
      // A controller would take what is left of an erased version for the object. Only `past` marks it as lost.
      if (atRevision !== 0 && isErasedValue(entry.value))
        throw new AppError("store.compacted", `revision ${revision} has an erased version`);
      const object = new CachedObject(entry.key, entry.value, entry.modRevision, entry.createRevision);
      const whyIsLost = request.past && whyLost(object.transient as JsonObject);
      if (whyIsLost === "erased") {
        erased.push(text(entry.key));
        continue;
      }
      if (whyIsLost !== undefined) lost.add(whyIsLost);
      if (request.selector.matches(object)) found.push(object);
    }
    const last = read.entries.at(-1);
    if (last === undefined || read.count <= read.entries.length)
      return { revision, objects: found, next: undefined, remaining: 0, lost, erased };
    from = new Uint8Array([...last.key, 0]);
  }
}

/** The cache of a server for an export holds a past state, which can have the placeholders of erased versions. */
function withoutErased(page: Page): Page {
  const erased = new Set(page.objects.filter(({ transient }) => whyLost(transient as JsonObject) === "erased"));
  const objects = page.objects.filter((object) => !erased.has(object));
  return { ...page, objects, erased: Array.from(erased, ({ key }) => text(key)) };
}

/** The smallest key after the last object of the page. */
function nextStart(prefix: string, found: readonly CachedObject[]): string {
  const last = found.at(-1);
  return last === undefined ? "" : `${text(last.key).slice(prefix.length)}\0`;
}
