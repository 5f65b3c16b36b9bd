// The API client, built on the HttpClient port. The scheduler, the controllers and the kubelet all use it.
import { keyOf, type ObjectLike, type PatchType, type ResourceType } from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import type { Clock, HttpClient, HttpClientResponse } from "@keelson/ports";
import { OversizedResponse, readWatchLines } from "./body.ts";
import type {
  ApiClient,
  ApiOutcome,
  ApiWatch,
  CallOptions,
  ListOptions,
  ObjectList,
  PatchOptions,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from "./contract.ts";
import { AttemptTimeout } from "./attempt-timeout.ts";
import { callJson, type Exchange, openStream } from "./exchange.ts";
import { identityHeaders } from "./identity.ts";
import type { ClientConfig } from "./kubeconfig.ts";
import { listPageShrink, listPageSize } from "./limits.ts";
import { dropManagedFields, podsWithoutOwners } from "./managed-fields.ts";
import { collectionPath, objectPath, withQuery } from "./paths.ts";
import { createServers } from "./servers.ts";

export type ApiClientOptions = {
  readonly http: HttpClient;
  readonly clock: Clock;
  readonly config: ClientConfig;
  /** Program name and version, e.g. `keelson-scheduler/0.8.0`. */
  readonly userAgent: string;
  /** Index of the server to try first, modulo the number of servers; spreads clients across them. Default 0. */
  readonly preferredServer?: number | undefined;
  /** How long a call without a timeout of its own waits for a server that has its request. Default: a few seconds, then it fails over. */
  readonly answerTimeoutMs?: number | undefined;
  /** The longest Retry-After that is waited for in full. Default: a few seconds. */
  readonly retryAfterMaxSeconds?: number | undefined;
};

/** Nothing is sent before the first call. */
export function createApiClient(options: ApiClientOptions): ApiClient {
  const { config } = options;
  const preferred = options.preferredServer ?? 0;
  const servers = createServers({
    ...options,
    urls: config.servers,
    tls: config,
    proxy: config.proxy,
    person: config.person,
    preferred,
  });
  const exchange: Exchange = {
    servers,
    clock: options.clock,
    attemptTimeout: new AttemptTimeout(),
    answerTimeoutMs: options.answerTimeoutMs,
    retryAfterMaxSeconds: options.retryAfterMaxSeconds,
    renewCredentials: () => config.renew?.() ?? false,
    headers: () => ({
      "user-agent": options.userAgent,
      "keelson-watch-trace": "true",
      ...identityHeaders(config),
    }),
    repeated: config.impersonation?.repeated,
  };
  return { ...reads(exchange), ...writes(exchange), close: () => servers.close() };
}

function reads(exchange: Exchange): Pick<ApiClient, "get" | "list" | "watch" | "read"> {
  return {
    get: async <T extends ObjectLike>(
      type: ResourceType<T>,
      key: string,
      options?: CallOptions & { readonly subresource?: string },
    ) =>
      (await callJson(exchange, {
        method: "GET",
        target: objectPath(type, key, options?.subresource),
        repeatable: true,
        options,
      })) as ApiOutcome<T>,
    list: async (type, options) => await listAll(exchange, type, options ?? {}),
    watch: async (type, options) => await openWatch(exchange, type, options),
    read: async (path, options) => await callJson(exchange, { method: "GET", target: path, repeatable: true, options }),
  };
}

function writes(
  exchange: Exchange,
): Pick<ApiClient, "create" | "createSubresource" | "update" | "patch" | "delete" | "deleteCollection"> {
  return {
    create: async <T extends ObjectLike>(
      type: ResourceType<T>,
      object: T,
      options?: CallOptions & { readonly fieldManager?: string },
    ) => {
      const target = withQuery(collectionPath(type, object.metadata?.namespace), {
        fieldManager: options?.fieldManager,
      });
      // Even with a name, a second attempt could bring back an object that was deleted after the first.
      return (await callJson(exchange, {
        method: "POST",
        target,
        ...jsonBody(object),
        repeatable: false,
        options,
      })) as ApiOutcome<T>;
    },
    createSubresource: async <Answer>(
      type: ResourceType,
      key: string,
      subresource: string,
      body: unknown,
      options?: CallOptions,
    ) =>
      (await callJson(exchange, {
        method: "POST",
        target: objectPath(type, key, subresource),
        ...jsonBody(body),
        // A pod is bound only once.
        repeatable: subresource === "binding" && hasPrecondition(body, "uid"),
        options,
      })) as ApiOutcome<Answer>,
    update: async <T extends ObjectLike>(type: ResourceType<T>, object: T, options?: WriteOptions) => {
      const target = withQuery(objectPath(type, keyOf(object), options?.subresource), {
        fieldManager: options?.fieldManager,
      });
      const repeatable = hasPrecondition(object, "resourceVersion");
      return (await callJson(exchange, {
        method: "PUT",
        target,
        ...jsonBody(object),
        repeatable,
        options,
      })) as ApiOutcome<T>;
    },
    patch: async <T extends ObjectLike>(type: ResourceType<T>, key: string, patch: unknown, options: PatchOptions) => {
      const target = withQuery(objectPath(type, key, options.subresource), {
        fieldManager: options.fieldManager,
        force: options.force,
      });
      const body = utf8(JSON.stringify(patch));
      // Without a precondition, a second attempt would undo what others wrote after the first. An apply may also create.
      const repeatable = options.type !== "apply" && hasPrecondition(patch, "resourceVersion");
      return (await callJson(exchange, {
        method: "PATCH",
        target,
        body,
        contentType: patchContentTypes[options.type],
        repeatable,
        options,
      })) as ApiOutcome<T>;
    },
    delete: async (type, key, options) => {
      const preconditions =
        options?.uid === undefined && options?.resourceVersion === undefined
          ? undefined
          : { uid: options.uid, resourceVersion: options.resourceVersion };
      const body = {
        apiVersion: "v1",
        kind: "DeleteOptions",
        preconditions,
        dryRun: options?.dryRun === true ? ["All"] : undefined,
        propagationPolicy: options?.propagation,
        gracePeriodSeconds: options?.gracePeriodSeconds,
      };
      return await callJson(exchange, {
        method: "DELETE",
        target: objectPath(type, key),
        ...jsonBody(body),
        // By name alone, a second attempt could delete the object's successor.
        repeatable: preconditions !== undefined || options?.dryRun === true,
        options,
      });
    },
    deleteCollection: async (type, namespace, options) => {
      const target = collectionPath(type, namespace);
      const outcome = await callJson(exchange, { method: "DELETE", target, repeatable: false, options });
      return outcome.ok ? { ok: true, object: (outcome.object as RawList).items ?? [] } : outcome;
    },
  };
}

function hasPrecondition(body: unknown, field: "uid" | "resourceVersion"): boolean {
  const value = (body as ObjectLike | undefined)?.metadata?.[field] ?? "";
  return value !== "" && value !== "0";
}

const patchContentTypes: Readonly<Record<PatchType, string>> = {
  json: "application/json-patch+json",
  merge: "application/merge-patch+json",
  strategic: "application/strategic-merge-patch+json",
  apply: "application/apply-patch+yaml",
};

function jsonBody(value: unknown): { readonly body: Uint8Array; readonly contentType: string } {
  return { body: utf8(JSON.stringify(value)), contentType: "application/json" };
}

type RawList = {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly ObjectLike[] | null;
};

async function listAll<T extends ObjectLike>(
  exchange: Exchange,
  type: ResourceType<T>,
  options: ListOptions<T>,
): Promise<ApiOutcome<ObjectList<T>>> {
  const items: T[] = [];
  let next: string | undefined;
  let limit = options.pageSize ?? listPageSize;
  let resourceVersion: string | undefined;
  const isOfPods = type.group === "" && type.resource === "pods";
  const shorten = isOfPods && options.withoutOwners === true ? podsWithoutOwners : undefined;
  for (;;) {
    const target = withQuery(collectionPath(type, options.namespace), {
      labelSelector: options.labelSelector,
      fieldSelector: options.fieldSelector,
      limit,
      ...(next === undefined
        ? { resourceVersion: options.resourceVersion, resourceVersionMatch: options.resourceVersionMatch }
        : { continue: next }),
    });
    let outcome: ApiOutcome<unknown>;
    try {
      const canShrink = limit > 1;
      outcome = await callJson(exchange, { method: "GET", target, repeatable: true, options, shorten, canShrink });
    } catch (error) {
      if (!(error instanceof OversizedResponse)) throw error;
      limit = Math.ceil(limit * listPageShrink);
      continue;
    }
    if (!outcome.ok) return outcome;
    const page = outcome.object as RawList;
    for (const item of page.items ?? []) {
      const object = withKind(type, options.withoutOwners === true ? dropManagedFields(item) : item);
      items.push(options.transform?.(object) ?? object);
    }
    // All pages are at the same revision; take it from the first page that reports one.
    if (Number(resourceVersion ?? 0) === 0) resourceVersion = page.metadata?.resourceVersion;
    const revision = Number(resourceVersion ?? 0);
    if (options.onPage !== undefined) await options.onPage({ items: items.splice(0), revision, resourceVersion });
    next = page.metadata?.continue;
    if (next === undefined || next === "") return { ok: true, object: { items, revision } };
  }
}

/** List items come without apiVersion and kind. */
function withKind<T extends ObjectLike>(type: ResourceType<T>, item: ObjectLike): T {
  const apiVersion = type.group === "" ? type.version : `${type.group}/${type.version}`;
  return { ...item, apiVersion: item.apiVersion ?? apiVersion, kind: item.kind ?? type.kind } as T;
}

async function openWatch<T extends ObjectLike>(
  exchange: Exchange,
  type: ResourceType<T>,
  options: WatchOptions,
): Promise<ApiOutcome<ApiWatch<T>>> {
  const target = withQuery(collectionPath(type, options.namespace), {
    watch: true,
    allowWatchBookmarks: true,
    resourceVersion: options.resourceVersion ?? options.revision,
    labelSelector: options.labelSelector,
    fieldSelector: options.fieldSelector,
    timeoutSeconds: options.timeoutSeconds,
  });
  const outcome = await openStream(exchange, { method: "GET", target, repeatable: true });
  if (!outcome.ok) return outcome;
  const response: HttpClientResponse = outcome.object;
  return { ok: true, object: { events: watchEvents<T>(response.body, options), cancel: () => response.cancel() } };
}

async function* watchEvents<T extends ObjectLike>(
  body: AsyncIterable<Uint8Array>,
  { withOwners }: WatchOptions,
): AsyncGenerator<WatchEvent<T>> {
  for await (const line of readWatchLines(body, withOwners)) yield watchEvent<T>(line);
}

function watchEvent<T extends ObjectLike>(line: unknown): WatchEvent<T> {
  const { type, object, traceparent } = line as {
    readonly type: string;
    readonly object: ObjectLike;
    readonly traceparent?: string;
  };
  const revision = Number(object.metadata?.resourceVersion ?? 0);
  switch (type) {
    case "ADDED":
    case "MODIFIED":
    case "DELETED":
      return { type, object: object as T, revision, traceparent };
    case "BOOKMARK":
      return { type, revision, resourceVersion: object.metadata?.resourceVersion };
    case "ERROR": {
      const status = object as { readonly code?: number; readonly reason?: string; readonly message?: string };
      return {
        type,
        status: { code: status.code ?? 500, reason: status.reason ?? "Unknown", message: status.message ?? "" },
      };
    }
    default:
      throw new AppError("api.malformed", `unknown watch event type ${type}`);
  }
}
