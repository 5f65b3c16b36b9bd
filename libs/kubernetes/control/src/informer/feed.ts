// Connects the event log to informers: decodes stored bytes into objects, and uses the API server's watch to fill gaps
// in a feed.
import {
  type ChangeOrigin,
  convertTo,
  formatApiVersion,
  type KubeObject,
  type ObjectKey,
  type ObjectLike,
  parseExactJson,
  type ResourceType,
} from "@keelson/api";
import { AppError, emptyBytes, must, startsWithBytes, text, utf8 } from "@keelson/base";
import { traceOfCause } from "@keelson/etcd-client";
import type { RepairSink, RepairSource, ResourceEvent } from "@keelson/eventlog-loops";
import type { Clock, Timer } from "@keelson/ports";
import type { RevisionEvent } from "@keelson/wire";
import { withoutOwners } from "../client/managed-fields.ts";
import { revisionPauseMs } from "./limits.ts";
import { logResource, objectKeyOf, storageKey } from "./storage-key.ts";
import { followWatch, trackWhileOpen, type WatchFollower, type WatchWorld } from "./watch-stream.ts";

/** Prefixes of values that are encrypted at rest, or stored in upstream's protobuf encoding. */
const opaquePrefixes = [utf8("k8s:enc:"), utf8("k8s\0")];

export type FeedChange<T> = { readonly key: ObjectKey; readonly object: T | undefined; readonly origin: ChangeOrigin };

/** Undefined for a key that is not an object of the resource. */
export function decodeFeedEvent<T extends ObjectLike>(
  type: ResourceType<T>,
  event: ResourceEvent,
): FeedChange<T> | undefined {
  const key = objectKeyOf(type, event.key);
  if (key === undefined) return undefined;
  const origin: ChangeOrigin = {
    revision: event.revision,
    traceparent: event.traceparent ?? traceOfCause(event.cause),
  };
  if (event.type === "delete") return { key, object: undefined, origin };
  const stored = storedObject(event.value);
  if (stored === undefined) return { key, object: undefined, origin };
  const metadata = { ...stored.metadata, resourceVersion: String(event.revision) };
  const object = {
    ...stored,
    apiVersion: stored.apiVersion ?? formatApiVersion(type),
    kind: stored.kind ?? type.kind,
    metadata,
  };
  // Objects are stored at the version they were written at.
  return { key, object: convertTo(object as KubeObject, type) as ObjectLike as T, origin };
}

/**
 * Whether one request can change several objects of the resource. A feed takes whole revisions, and a repair watch does
 * not show where one ends, so the informers of these resources use the watch directly.
 */
export function sharesRevisions(type: ResourceType): boolean {
  return ["resourcequotas", "ipaddresses"].includes(logResource(type));
}

/** Whether the value is encrypted or protobuf-encoded, so that only an API server can decode it. */
export function isOpaque({ value }: ResourceEvent): boolean {
  return opaquePrefixes.some((prefix) => startsWithBytes(value, prefix));
}

/** Undefined if the value is not an object: any client of the store can write arbitrary bytes under these keys. */
function storedObject(value: Uint8Array): ObjectLike | undefined {
  try {
    const parsed = parseExactJson(withoutOwners(text(value)));
    return typeof parsed === "object" && parsed !== null && !Array.isArray(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

/** A feed's repair source: one watch per resource, grouped into revisions. Active watches are tracked in `open`. */
export function apiRepairSource(
  world: WatchWorld,
  types: ReadonlyMap<string, ResourceType>,
  open: Set<WatchFollower>,
): RepairSource {
  return {
    lineage: async () => {
      const answer = await world.client.read("/controlplane/lineage");
      if (!answer.ok) throw new AppError("bus.unavailable", answer.status.message);
      return (answer.object as { readonly id: string }).id;
    },
    open: ({ resource, after }, sink) => {
      const type = must(types.get(resource), "the feed repairs only declared resources");
      const revisions = new RevisionBatcher(world.clock, sink);
      const stream = followWatch(
        world,
        { type, after, selection: {} },
        {
          put: (key, object, revision) =>
            revisions.add(eventOf("put", { key: storageKey(type, key), value: encode(object), revision })),
          delete: (key, _last, revision) =>
            revisions.add(eventOf("delete", { key: storageKey(type, key), value: emptyBytes, revision })),
          progress: (revision) => {
            revisions.flush();
            sink.progress(revision);
          },
          expired: () => sink.compacted(),
        },
      );
      trackWhileOpen(stream, open).catch((error: unknown) => sink.failed(error));
      return {
        close: () => {
          revisions.close();
          stream.close();
        },
      };
    },
  };
}

/** Groups the events of one transaction into one record; otherwise all but the first would look like duplicates. */
class RevisionBatcher {
  readonly #clock: Clock;
  readonly #sink: RepairSink;
  #events: RevisionEvent[] = [];
  #timer: Timer | undefined;

  constructor(clock: Clock, sink: RepairSink) {
    this.#clock = clock;
    this.#sink = sink;
  }

  add(event: RevisionEvent): void {
    if (this.#events[0] !== undefined && this.#events[0].modRevision !== event.modRevision) this.flush();
    this.#events.push(event);
    this.#timer?.cancel();
    this.#timer = this.#clock.after(revisionPauseMs, () => this.flush());
  }

  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const events = this.#events;
    const [first] = events;
    this.#events = [];
    if (first === undefined) return;
    this.#sink.record({ revision: first.modRevision, term: 0, prev: new Map(), events, cause: undefined });
  }

  close(): void {
    this.#timer?.cancel();
    this.#events = [];
  }
}

function eventOf(
  type: RevisionEvent["type"],
  { key, value, revision }: { readonly key: Uint8Array; readonly value: Uint8Array; readonly revision: number },
): RevisionEvent {
  return { type, key, value, createRevision: 0, modRevision: revision, version: 0, lease: 0n };
}

function encode(object: ObjectLike): Uint8Array {
  const { resourceVersion: _revision, ...metadata } = object.metadata ?? {};
  return utf8(JSON.stringify({ ...object, metadata }));
}
