// WATCH: chooses the starting point and sends the initial events, then hands over to watch-follow.ts. Headers are sent
// immediately, and a slow client delays only its own watch.
import { text, utf8 } from "@keelson/base";
import { type FailureStatus, formatApiVersion, invalid, type Kind, storagePrefix, tooManyRequests } from "@keelson/api";
import { type ListOptions, type Negotiated, parseListOptions, type Shape } from "@keelson/rest";
import { collectionOf } from "../cache/collection-of.ts";
import type { Collection } from "../cache/collection.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { futureRevisionWaitMs, watchesMax, watchEventsPerTurn } from "../limits.ts";
import { refusalOf } from "../past/ordinary-reads.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { type GzipResponse, gzipResponse } from "../request/gzip-response.ts";
import { formFor } from "../request/negotiate.ts";
import type { RequestContext } from "../request/request-context.ts";
import { acceptsGzip, commonHeaders } from "../request/respond.ts";
import { overWebSocket } from "../request/websocket-response.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";
import type { HooksOf } from "./kind-hooks.ts";
import { prepareAll } from "./list.ts";
import { readPage, type RequestedRevision } from "./read-state.ts";
import { type ObjectSelector, selectorOf } from "./selectors.ts";
import type { Watches } from "./shared-frames.ts";
import { createEventWriter, type EventWriter, type WatchEventsParts } from "./watch-events.ts";
import { follow, type WatchFollowParts } from "./watch-follow.ts";
import { createProtobufWriter } from "./watch-protobuf.ts";
import { replayFromStore, type WatchReplayParts } from "./watch-replay.ts";

export type WatchParts = WatchReplayParts &
  WatchEventsParts &
  WatchFollowParts & {
    readonly cache: WatchCache;
    readonly hooksOf: HooksOf;
    readonly objects: ObjectStore;
    readonly watches: Watches;
    readonly world: Pick<ApiserverWorld, "clock" | "entropy" | "gzipStream" | "scope">;
  };

export async function watch(parts: WatchParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const parsed = parseListOptions(context.query, true);
  if (!parsed.ok) return answerFailure(parsed.status);
  const options = parsed.value;
  if (options.sendInitialEvents !== undefined && !context.settings.hasWatchList) {
    const message = "Forbidden: sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled";
    return answerFailure(
      invalid({ group: "meta.k8s.io", kind: "ListOptions" }, "", [
        { type: "FieldValueForbidden", field: "sendInitialEvents", message },
      ]),
    );
  }
  const negotiated = formFor(context, kind.definition);
  if (!negotiated.ok) return answerFailure(negotiated.status);
  const form = negotiated.value;
  const selector = selectorOf(kind, options, context.info);
  if (!selector.ok) return answerFailure(selector.status);
  if (parts.watches.open >= watchesMax)
    return answerFailure(tooManyRequests("too many watches, please try again later", 1));
  const gzip = options.sendInitialEvents === true && isCompressed(context) ? parts.world.gzipStream?.() : undefined;
  const response =
    gzip === undefined
      ? overWebSocket(context.response, context.request.headers, parts.world.scope)
      : gzipResponse(context.response, gzip);
  const session = new WatchSession(parts, { ...context, response }, kind, options, selector.value, form);
  parts.watches.open++;
  try {
    return await session.run();
  } finally {
    parts.watches.open--;
  }
}

function isCompressed({ request: { headers }, settings }: RequestContext): boolean {
  return settings.isWatchListCompressed && acceptsGzip(headers) && headers["upgrade"] === undefined;
}

type WatchContext = RequestContext & { readonly response: Partial<GzipResponse> };

/** One open watch. */
class WatchSession {
  readonly #parts: WatchParts;
  readonly #context: WatchContext;
  readonly #kind: Kind;
  readonly #options: ListOptions;
  readonly #selector: ObjectSelector;
  #writer: EventWriter;
  readonly #shape: Shape;
  readonly #prefix: Uint8Array;
  readonly #collection: Collection;

  constructor(
    parts: WatchParts,
    context: WatchContext,
    kind: Kind,
    options: ListOptions,
    selector: ObjectSelector,
    { media, shape }: Negotiated,
  ) {
    this.#parts = parts;
    this.#context = context;
    this.#kind = kind;
    this.#options = options;
    this.#shape = shape;
    this.#selector = selector;
    const writer =
      media === "protobuf"
        ? createProtobufWriter(parts, context, kind, shape)
        : createEventWriter(parts, context, kind, shape);
    const redact = parts.hooksOf(kind).redactionFor?.(context);
    this.#writer =
      redact === undefined ? writer : { ...writer, event: (type, object) => writer.event(type, redact(object)) };
    this.#prefix = utf8(storagePrefix(kind, context.info.namespace));
    this.#collection = collectionOf(parts.cache, kind);
  }

  async run(): Promise<Answer> {
    const { resourceVersion, sendInitialEvents } = this.#options;
    const initial = sendInitialEvents ?? (resourceVersion === undefined || resourceVersion === 0);
    if (initial) return this.#fromState();
    if (resourceVersion === undefined || resourceVersion === 0) {
      // No initial events were requested, so start at the current revision.
      if (resourceVersion === undefined) await this.#parts.objects.catchUp();
      return this.#follow(this.#collection.end, this.#parts.cache.revision, false);
    }
    return this.#fromRevision(resourceVersion);
  }

  /** Every matching object as ADDED, then changes; with sendInitialEvents a bookmark marks the end of the state. */
  async #fromState(): Promise<Answer> {
    const { resourceVersion, sendInitialEvents } = this.#options;
    const wanted: RequestedRevision =
      resourceVersion === undefined
        ? { kind: "newest" }
        : resourceVersion === 0
          ? { kind: "any" }
          : { kind: "atLeast", revision: resourceVersion };
    const read = await readPage(this.#parts, wanted, {
      kind: this.#kind,
      namespace: this.#context.info.namespace,
      start: "",
      limit: 0,
      selector: this.#selector,
    });
    if (!read.ok) return answerFailure(read.status);
    const { revision, objects } = read.value;
    const failed = await prepareAll(this.#parts, this.#kind, objects);
    if (failed !== undefined) return answerFailure(failed);
    this.#sendHead();
    for (const [index, object] of objects.entries()) {
      if (!this.#writer.event("ADDED", object)) await this.#context.response.drained();
      else if (index % watchEventsPerTurn === watchEventsPerTurn - 1)
        await new Promise<void>((resolve) => this.#parts.world.clock.soon(resolve));
    }
    if (sendInitialEvents === true) this.#bookmark(revision, { "k8s.io/initial-events-end": "true" });
    this.#context.response.endInitialEvents?.();
    // Sending the initial events may outlast the history. Ending the watch here would make the client start over
    // forever.
    return this.#from(revision, false);
  }

  async #fromRevision(revision: number): Promise<Answer> {
    // A revision of another server may be ahead of this cache for a moment.
    await this.#parts.cache.reached(revision, futureRevisionWaitMs);
    const after = (await this.#mayEndInside(revision)) ? revision - 1 : revision;
    const refusal = await refusalOf(this.#parts, this.#context, {
      kind: this.#kind,
      revision: after,
      isExact: false,
    });
    if (refusal !== undefined) return this.#refuseStart(refusal);
    if (after < revision) this.#writer = withoutKnownEvents(this.#writer, revision, this.#collection);
    return this.#from(after, true);
  }

  /**
   * Whether the client's last watch may have ended between two events of this revision. Its resource version cannot say
   * so, and an event that is repeated does less harm than one that is lost.
   */
  async #mayEndInside(revision: number): Promise<boolean> {
    if (this.#parts.hooksOf(this.#kind).sharesRevisions !== true || revision <= 1) return false;
    if (revision > this.#parts.cache.revision) return true;
    const position = this.#collection.positionAfter(revision - 1);
    if (position !== undefined) return this.#collection.changeAt(position + 1)?.revision === revision;
    // A list can return a revision whose events are compacted, and a watch from there must succeed.
    return this.#parts.objects.hasRevision(revision - 1);
  }

  /** The changes after a revision: from the cache's history, and before it from the store. */
  async #from(revision: number, bookmarkFirst: boolean): Promise<Answer> {
    const position = this.#collection.positionAfter(revision);
    if (position !== undefined) return this.#follow(position, revision, bookmarkFirst);
    const replayed = await replayFromStore(this.#parts, this.#collection, {
      prefix: this.#prefix,
      after: revision,
      matches: this.#selector.matches,
      begin: () => this.#sendHead(),
      emit: (type, object) => this.#writer.event(type, object),
      drained: () => this.#context.response.drained(),
      closed: () => this.#context.response.closed,
    });
    if (!replayed.ok) return this.#refuseStart(replayed.status);
    const reached = this.#collection.positionAfter(replayed.value);
    // The replay was interrupted. The client resumes from its last event.
    return reached === undefined ? this.#end() : this.#follow(reached, replayed.value, bookmarkFirst);
  }

  /** As upstream does, reports a compacted revision as an ERROR event, which tells the client to relist. */
  #refuseStart(status: FailureStatus): Answer {
    if (status.code !== 410) return answerFailure(status);
    this.#sendHead();
    this.#writer.error(status);
    return this.#end();
  }

  async #follow(position: number, after: number, bookmarkFirst: boolean): Promise<Answer> {
    this.#sendHead();
    await follow(this.#parts, {
      kind: this.#kind,
      collection: this.#collection,
      position,
      after,
      response: this.#context.response,
      writer: this.#writer,
      prefix: this.#prefix,
      selector: this.#selector,
      timeoutMs: this.#timeoutMs(),
      bookmark: this.#options.allowWatchBookmarks ? (revision) => this.#bookmark(revision, {}) : undefined,
      bookmarkFirst,
    });
    return this.#end();
  }

  #timeoutMs(): number {
    const asked = this.#options.timeoutSeconds;
    if (asked !== undefined && asked > 0) return asked * 1000;
    const [a = 0, b = 0] = this.#parts.world.entropy.bytes(2);
    return this.#context.settings.watchTimeoutMinMs * (1 + (a * 256 + b) / 65_536);
  }

  #bookmark(revision: number, annotations: Readonly<Record<string, string>>): void {
    const shape = this.#shape;
    this.#writer.bookmark({
      // Metadata clients end their watch on any other kind.
      ...(shape.kind === "metadata"
        ? { kind: "PartialObjectMetadata", apiVersion: `meta.k8s.io/${shape.version}` }
        : { kind: this.#kind.kind, apiVersion: formatApiVersion(this.#kind) }),
      metadata: {
        resourceVersion: String(Math.max(revision, this.#options.resourceVersion ?? 0)),
        creationTimestamp: null,
        ...(Object.keys(annotations).length === 0 ? {} : { annotations }),
      },
    });
  }

  #headSent = false;

  #sendHead(): void {
    if (this.#headSent) return;
    this.#headSent = true;
    this.#context.response.head(
      200,
      { ...commonHeaders(this.#context), "content-type": this.#writer.contentType },
      { flush: true },
    );
  }

  #end(): Answer {
    this.#sendHead();
    this.#context.response.end();
    return { kind: "streamed" };
  }
}

/**
 * Of the revision that a client resumes from, leaves out the first event, which the client has. It also leaves out those
 * of objects that have a later event, which `storage/own-revision.ts` provides, so that the client advances.
 */
function withoutKnownEvents(writer: EventWriter, revision: number, { objects }: Collection): EventWriter {
  let isFirst = true;
  /** The keys whose creation was left out. Their next event adds the object. */
  const notAdded = new Set<string>();
  return {
    ...writer,
    event: (type, object) => {
      const isKnown = isFirst;
      isFirst = false;
      if (object.revision !== revision) {
        const isAdded = notAdded.size > 0 && notAdded.delete(text(object.key)) && type === "MODIFIED";
        return writer.event(isAdded ? "ADDED" : type, object);
      }
      if (isKnown) return true;
      if (type === "DELETED" || objects.get(object.key)?.revision === revision) return writer.event(type, object);
      if (type === "ADDED") notAdded.add(text(object.key));
      return true;
    },
  };
}
