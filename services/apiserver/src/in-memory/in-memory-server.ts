// An API server over the store in memory, which its own process calls without a network. It starts empty, trusts every
// caller and can reach nothing. It serves no streams: the caller follows `onChange` instead.
import { type Kind, type KindTable, type KubeObject, storageKey } from "@keelson/api";
import { assert, emptyBytes, must } from "@keelson/base";
import type { HttpClientRequest, HttpClientResponse, HttpHandler, HttpHeaders } from "@keelson/ports";
import { resourceOfKey, type RevisionRecord } from "@keelson/wire";
import { assemble } from "../assemble.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { parseApiserverConfig } from "../config.ts";
import { runCrdController } from "../extensions/definitions.ts";
import { createHandler } from "../filters/handler.ts";
import { offline } from "../offline-world.ts";
import { runQuotaController } from "../quota/run-controller.ts";
import { systemCause } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";
import { createMemoryStore } from "./memory-store.ts";
import { type FieldUpdate, updateField } from "./update-field.ts";

/** `object` is shared and must not be mutated. For a deletion it is the last state. */
export type StoredChange = {
  readonly type: "ADDED" | "MODIFIED" | "DELETED";
  readonly object: KubeObject;
  readonly revision: number;
};

export type InMemoryServer = {
  readonly kinds: () => KindTable;
  /** Stores an object as it is, with its UID and status, and without admission. */
  load(kind: Kind, object: KubeObject): Promise<void>;
  /** Faster than a request, and without admission. Undefined if it takes a request, for example after a conflict. */
  updateField(update: FieldUpdate): Promise<KubeObject | undefined>;
  /** Runs the controllers of quotas and CustomResourceDefinitions until the scope stops. */
  start(): void;
  request(request: HttpClientRequest): Promise<HttpClientResponse>;
};

export type InMemoryOptions = {
  /** Those of `keelson-apiserver`. */
  readonly flags: readonly string[];
  /** Writes do not update managedFields, which makes them cheaper. */
  readonly isUntracked: boolean;
  readonly onChange: (change: StoredChange) => void;
};

const ownFlags = [
  "--etcd-servers=none",
  "--tls-cert-file=none",
  "--tls-private-key-file=none",
  "--authorization-mode=AlwaysAllow",
  "--enable-priority-and-fairness=false",
];

export function createInMemoryServer(
  world: Pick<ApiserverWorld, "clock" | "entropy" | "scope" | "telemetry">,
  { flags, isUntracked, onChange }: InMemoryOptions,
): InMemoryServer {
  const parsed = parseApiserverConfig([...ownFlags, ...flags], {});
  assert(parsed.ok, "the flags are valid", { flags: flags.join(" ") });
  const store = createMemoryStore((record) => {
    server.cache.apply(record);
    for (const change of changesIn(server.cache, record)) onChange(change);
  });
  const whole = { ...world, ...offline, compress: async (bytes: Uint8Array) => bytes };
  const { server, setBootstrapped } = assemble(whole, parsed.config, store, new Map());
  server.cache.reset([], 1);
  setBootstrapped();
  const handler = createHandler({ ...server, isUntracked }, { record: () => undefined });
  return {
    kinds: server.kinds,
    load: async (kind, object) => {
      const { namespace = "", name = "" } = object.metadata;
      const key = storageKey(kind, namespace, name);
      await store.create(key, server.cache.ownWrites.begin(key, object).value, { cause: systemCause });
    },
    updateField: (update) => updateField(server.objects, update),
    start: () => {
      world.scope.run("quotas", (scope) => runQuotaController(server, scope));
      world.scope.run("definitions", (scope) => runCrdController(server, scope));
    },
    request: (request) => call(handler, request),
  };
}

/** The changes of the revision that the cache has just applied. */
function changesIn(cache: WatchCache, { events, revision }: RevisionRecord): StoredChange[] {
  const changes: StoredChange[] = [];
  for (const [resource, { length }] of Map.groupBy(events, ({ key }) => resourceOfKey(key))) {
    const collection = cache.collection(resource);
    for (let position = collection.end - length; position < collection.end; position++) {
      const { type, object } = must(collection.changeAt(position), "the cache has the latest changes");
      // The caller holds on to the parsed object, so dropping it from the cache would save nothing.
      changes.push({ type, object: object.kept, revision });
    }
  }
  return changes;
}

const caller = { commonName: "keelson", organizations: ["system:masters"] };

async function call(handler: HttpHandler, request: HttpClientRequest): Promise<HttpClientResponse> {
  const { method, target, headers = {}, body = emptyBytes } = request;
  const [path = "", query = ""] = target.split("?");
  const chunks: Uint8Array[] = [];
  let head = { status: 500, headers: {} as HttpHeaders };
  await handler(
    {
      method,
      path,
      query,
      headers: { ...headers, "accept-encoding": "identity" }, // this server does not compress
      remoteAddress: "127.0.0.1",
      clientCertificate: caller,
      body: async () => body,
      pieces: () => streamOf([body]),
    },
    {
      head: (status, sent) => void (head = { status, headers: sent }),
      write: (bytes) => chunks.push(bytes) > 0,
      drained: async () => undefined,
      end: (bytes = emptyBytes) => void chunks.push(bytes),
      closed: false,
      onClose: () => undefined,
    },
  );
  return { ...head, body: streamOf(chunks), cancel: () => undefined };
}

async function* streamOf(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}
