// A whole API server over a store in memory, driven request by request: for tests.
import { text, utf8 } from "@keelson/base";
import type {
  ByteStream,
  Clock,
  HttpClient,
  HttpHeaders,
  HttpRequest,
  HttpResponse,
  Span,
  Telemetry,
} from "@keelson/ports";
import type { UserInfo } from "@keelson/rest";
import { createScope } from "@keelson/process";
import type { RevisionRecord } from "@keelson/wire";
import { assemble } from "../assemble.ts";
import { bootstrapSystem } from "../bootstrap/system-objects.ts";
import { decryptInto } from "../cache/record-decrypter.ts";
import { type ApiserverConfig, parseApiserverConfig } from "../config.ts";
import { createHandler } from "../filters/handler.ts";
import { createMemoryStore, type MemoryStore } from "../in-memory/memory-store.ts";
import type { ApiServer } from "../server.ts";
import type { ApiserverWorld } from "../world.ts";

export type TestAnswer = {
  readonly code: number;
  readonly headers: HttpHeaders;
  /** The chunks written so far. */
  readonly writes: readonly Uint8Array[];
  /** The body so far. */
  text(): string;
  json(): Record<string, unknown>;
  /** Complete lines of a watch as events. */
  events(): readonly { readonly type: string; readonly object: Record<string, unknown> }[];
  readonly ended: boolean;
  /** The client goes away. */
  disconnect(): void;
};

export type TestRequest = {
  readonly method?: string;
  readonly path: string;
  readonly body?: unknown;
  readonly headers?: HttpHeaders;
  /** Default: an administrator. Undefined user name: no certificate. */
  readonly user?: { readonly commonName: string; readonly organizations: readonly string[] } | null;
};

export type TestServer = {
  readonly server: ApiServer;
  readonly store: MemoryStore;
  /** Holds changes back from the cache until `catchUp`. */
  lag(): void;
  catchUp(): void;
  /** Resolves when the handler is done, or for a watch as soon as its headers are sent. */
  send(request: TestRequest): Promise<TestAnswer>;
};

const admin = { commonName: "admin", organizations: ["system:masters"] };

/**
 * `httpClient` handles outgoing connections; without it they all fail. `more` is what the entry point would read from
 * files, and `parts` are the dependencies that the flags need.
 */
export async function createTestServer(
  clock: Clock,
  flags: readonly string[] = [],
  httpClient?: HttpClient,
  more: Partial<ApiserverConfig> = {},
  parts: Partial<ApiserverWorld> = {},
): Promise<TestServer> {
  const parsed = parseApiserverConfig(
    [
      "--etcd-servers=memory",
      "--tls-cert-file=x",
      "--tls-private-key-file=x",
      ...(flags.some((flag) => flag.startsWith("--authorization-config")) ? [] : ["--authorization-mode=Node,RBAC"]),
      "--bind-address=127.0.0.1",
      ...flags,
    ],
    {},
  );
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  const world = testWorld(clock, httpClient);
  const held: RevisionRecord[] = [];
  let lagging = false;
  const store = createMemoryStore((record) => {
    if (lagging) held.push(record);
    else apply(record);
  });
  const { server, setBootstrapped } = assemble(
    { ...world, ...parts },
    { ...parsed.config, ...more },
    store,
    new Map<string, UserInfo>(),
  );
  const apply =
    server.transformer === undefined
      ? (record: RevisionRecord): void => server.cache.apply(record)
      : decryptInto(server.cache, server.transformer, { scope: world.scope, logger: world.telemetry.logger });
  server.cache.reset([], 1);
  await server.admissionManifests.load();
  await bootstrapSystem(server);
  setBootstrapped();
  const handler = createHandler(server, { record: () => undefined });
  return {
    server,
    store,
    lag: () => {
      lagging = true;
    },
    catchUp: () => {
      lagging = false;
      for (const record of held.splice(0)) apply(record);
    },
    send: (request) => send(handler, request),
  };
}

/** A request in progress. `handled` resolves when its handler has returned. */
export type TestExchange = TestAnswer & { readonly handled: Promise<void> };

/** Returns at once, so that a test can disconnect at any moment. */
export function startExchange(server: ApiServer, asked: TestRequest): TestExchange {
  const answer = recordResponse(() => undefined, false);
  const handled = createHandler(server, { record: () => undefined })(requestOf(asked), answer.response);
  return Object.assign(answer, { handled });
}

function send(handler: ReturnType<typeof createHandler>, asked: TestRequest): Promise<TestAnswer> {
  return new Promise((resolve, reject) => {
    const answer = recordResponse(() => resolve(answer), asked.headers?.["upgrade"] !== undefined);
    handler(requestOf(asked), answer.response).then(() => resolve(answer), reject);
  });
}

function requestOf(asked: TestRequest): HttpRequest {
  const [path = "", query = ""] = asked.path.split("?");
  const bytes =
    asked.body === undefined
      ? new Uint8Array(0)
      : asked.body instanceof Uint8Array
        ? asked.body
        : utf8(typeof asked.body === "string" ? asked.body : JSON.stringify(asked.body));
  return {
    method: asked.method ?? "GET",
    path,
    query,
    headers: { ...(asked.body === undefined ? {} : { "content-type": "application/json" }), ...asked.headers },
    remoteAddress: "127.0.0.1",
    clientCertificate: asked.user === null ? undefined : (asked.user ?? admin),
    body: async () => bytes,
    async *pieces() {
      yield bytes;
    },
  };
}

function recordResponse(headSent: () => void, isUpgrade: boolean): TestAnswer & { readonly response: HttpResponse } {
  let body = "";
  const writes: Uint8Array[] = [];
  let head = { code: 0, headers: {} as HttpHeaders };
  let ended = false;
  let closed = false;
  const callbacks: (() => void)[] = [];
  // The client sends nothing until it disconnects. What it receives is recorded as the body.
  const switchProtocols = (headers: HttpHeaders): ByteStream => {
    head = { code: 101, headers };
    headSent();
    const incoming: AsyncIterable<Uint8Array> = {
      [Symbol.asyncIterator]: () => ({
        next: async () => {
          if (!closed) await new Promise<void>((resolve) => void callbacks.push(resolve));
          return { done: true, value: undefined };
        },
      }),
    };
    const { write, drained } = response;
    const end = (): void => void (ended = true);
    return { incoming, write, drained, end, cut: end };
  };
  const response: HttpResponse = {
    head: (code, headers, options) => {
      head = { code, headers };
      if (options?.flush === true) headSent();
    },
    write: (bytes) => {
      writes.push(bytes);
      body += text(bytes);
      return true;
    },
    drained: async () => undefined,
    end: (bytes) => {
      if (bytes !== undefined) response.write(bytes);
      ended = true;
    },
    get closed() {
      return closed;
    },
    onClose: (callback) => void callbacks.push(callback),
    ...(isUpgrade ? { switchProtocols } : {}),
  };
  return {
    response,
    get code() {
      return head.code;
    },
    get headers() {
      return head.headers;
    },
    get ended() {
      return ended;
    },
    writes,
    text: () => body,
    json: () => JSON.parse(body) as Record<string, unknown>,
    events: () =>
      body
        .split("\n")
        .filter((line) => line !== "")
        .map((line) => JSON.parse(line) as { type: string; object: Record<string, unknown> }),
    disconnect: () => {
      closed = true;
      for (const callback of callbacks) callback();
    },
  };
}

export function testWorld(clock: Clock, httpClient?: HttpClient): ApiserverWorld {
  let drawn = 0;
  const span: Span = { traceparent: "", set: () => undefined, event: () => undefined, end: () => undefined };
  const nothing = (): void => undefined;
  const instrument = {
    add: nothing,
    set: nothing,
    record: nothing,
    clear: nothing,
    declare: nothing,
    bind: () => nothing,
  };
  const logger: Telemetry["logger"] = { log: () => undefined, with: () => logger };
  const unused = new Proxy({}, { get: () => () => undefined });
  return {
    clock,
    // Different every time and the same in every run.
    entropy: { bytes: (length) => Uint8Array.from({ length }, (_, i) => (drawn++ * 31 + i * 7) & 255) },
    scope: createScope("test", {
      clock,
      onFailure: (path, error) => {
        throw new Error(`${path} failed`, { cause: error });
      },
    }),
    telemetry: {
      logger,
      metrics: {
        counter: () => instrument,
        gauge: () => instrument,
        histogram: () => instrument,
        onCollect: () => () => undefined,
        remove: nothing,
        expose: () => "",
      },
      span: () => span,
    },
    rpcClient: unused as ApiserverWorld["rpcClient"],
    httpServer: unused as ApiserverWorld["httpServer"],
    httpClient: httpClient ?? (unused as HttpClient),
    eventBus: undefined,
    tokenKeys: {
      sign: async (claims) => JSON.stringify(claims),
      verify: async (token) => {
        try {
          return JSON.parse(token) as Record<string, unknown>;
        } catch {
          return undefined; // not one of our test tokens
        }
      },
      algorithms: ["ES256"],
      jwks: async () => ({ keys: [] }),
    },
    compress: async (bytes) => bytes,
  };
}
