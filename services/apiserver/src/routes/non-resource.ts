// Non-resource paths: discovery, OpenAPI, version, health, metrics and the service account issuer's keys.
import { utf8 } from "@keelson/base";
import {
  acceptsOpenApiV2Protobuf,
  apiGroupDocument,
  apiGroupListDocument,
  apiResourceListDocument,
  apiVersionsDocument,
  type KindTable,
  notAcceptable,
  openApiV2ProtobufType,
  pathNotFound,
  verbNotAllowed,
} from "@keelson/api";
import { acceptsKind, first, negotiate, protobufMedia } from "@keelson/rest";
import type { Aggregation } from "../aggregation/aggregation.ts";
import { type AggregatedProxyParts, proxyToAggregated } from "../aggregation/proxy-handler.ts";
import { updateProblemMetrics } from "../egress/supervisor.ts";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { versionDocument } from "../version.ts";
import type { ApiserverWorld } from "../world.ts";
import {
  aggregatedDiscovery,
  type DiscoveryForm,
  type Encoded,
  openApiIndex,
  openApiV2Json,
  openApiV2Protobuf,
  openApiV3,
} from "./api-documents.ts";
import { controlPlaneStatus, type ControlPlaneParts } from "./control-plane.ts";
import { health, healthMetrics, type HealthParts, isHealthPath } from "./health.ts";
import { type ImageArchivesParts, imageArchivesPath, serveImageArchive } from "./image-archives.ts";

export type NonResourceParts = AggregatedProxyParts &
  ImageArchivesParts &
  ControlPlaneParts &
  HealthParts & {
    readonly aggregation: Aggregation;
    readonly config: {
      readonly advertiseAddress: string;
      readonly issuers: readonly string[];
      readonly jwksUri: string | undefined;
      readonly protocols: { readonly minCompatibilityMinor: string | undefined };
    };
    readonly kinds: () => KindTable;
    readonly world: Pick<ApiserverWorld, "askSupervisor" | "build" | "sha256" | "telemetry" | "tokenKeys" | "zPages">;
  };

const debuggingPaths = ["/healthz", "/livez", "/metrics", "/readyz", "/version"];

export async function servePath(parts: NonResourceParts, context: RequestContext): Promise<Answer> {
  const { info, request } = context;
  const remote = parts.aggregation.apis.of(info.path);
  if (remote !== undefined) return proxyToAggregated(parts, context, remote);
  const path = info.path.length > 1 ? info.path.replace(/\/$/, "") : info.path;
  if (request.method !== "GET" && request.method !== "HEAD") return answerFailure(verbNotAllowed());
  if (isHealthPath(path)) return health(parts, context, path);
  switch (path) {
    case "/":
      return answerObject({ paths: rootPaths(parts.kinds()) });
    case "/version":
      return answerObject(versionDocument(await parts.world.build, parts.config.protocols.minCompatibilityMinor));
    case "/controlplane":
      return answerObject(await controlPlaneStatus(parts));
    case "/controlplane/lineage": {
      // With it, readers of the event log tell this store's messages from another's. etcd has no lineage.
      const status = await parts.store.history?.status?.();
      return status === undefined ? answerFailure(pathNotFound()) : answerObject({ id: status.lineageId });
    }
    case "/metrics":
      await updateProblemMetrics(parts.world);
      return {
        kind: "bytes",
        code: 200,
        contentType: "text/plain; version=0.0.4; charset=utf-8",
        bytes: utf8(parts.world.telemetry.metrics.expose()),
      };
    case "/metrics/slis":
      return healthMetrics(parts);
    case "/openid/v1/jwks":
      return {
        kind: "bytes",
        code: 200,
        contentType: "application/jwk-set+json",
        bytes: utf8(JSON.stringify(await parts.world.tokenKeys.jwks())),
      };
    case "/.well-known/openid-configuration":
      return answerObject(issuerDocument(parts));
    default:
      break;
  }
  const page = parts.world.zPages?.({ path, accept: request.headers["accept"], otherPaths: debuggingPaths });
  if (page !== undefined) {
    const { status: code, headers, body } = page;
    return { kind: "bytes", code, contentType: headers["content-type"], headers, bytes: utf8(body) };
  }
  if (path.startsWith(imageArchivesPath)) return serveImageArchive(parts, context);
  if (path.startsWith("/openapi/")) return openApi(parts, context, path);
  return discovery(parts, context, path);
}

function discovery(parts: NonResourceParts, context: RequestContext, path: string): Answer {
  const kinds = parts.kinds();
  if (path === "/api" || path === "/apis") {
    const form = aggregatedForm(context.request.headers["accept"] ?? "");
    if (form !== undefined) {
      const type = form.isProtobuf ? protobufMedia : "application/json";
      const contentType = `${type};g=apidiscovery.k8s.io;v=${form.version};as=APIGroupDiscoveryList`;
      return cacheable(context, aggregatedDiscovery(kinds, path, form), contentType);
    }
    return answerObject(
      path === "/api" ? apiVersionsDocument(parts.config.advertiseAddress) : apiGroupListDocument(kinds),
    );
  }
  const [root, group = "", version = "", ...more] = path.slice(1).split("/");
  if (more.length > 0) return answerFailure(pathNotFound());
  let document: unknown;
  if (root === "api" && version === "") document = apiResourceListDocument(kinds, "", group, parts.world.sha256);
  else if (root === "apis")
    document =
      version === ""
        ? apiGroupDocument(kinds, group)
        : apiResourceListDocument(kinds, group, version, parts.world.sha256);
  return document === undefined ? answerFailure(pathNotFound()) : answerObject(document);
}

/** The form of aggregated discovery that the client accepts, preferring v2 over v2beta1 and JSON over protobuf. */
function aggregatedForm(accept: string): DiscoveryForm | undefined {
  for (const version of ["v2", "v2beta1"] as const) {
    const kind = { group: "apidiscovery.k8s.io", version, as: "APIGroupDiscoveryList" };
    if (acceptsKind(accept, kind)) return { version, isProtobuf: false };
    if (acceptsKind(accept, kind, "protobuf")) return { version, isProtobuf: true };
  }
  return undefined;
}

/** Builds the OpenAPI documents before the first client waits for them. */
export function warmDocuments(kinds: KindTable): void {
  openApiIndex(kinds);
}

function openApi(parts: NonResourceParts, context: RequestContext, path: string): Answer {
  const kinds = parts.kinds();
  if (path === "/openapi/v2") {
    const accept = context.request.headers["accept"] ?? "";
    if (acceptsOpenApiV2Protobuf(accept))
      return cacheableParts(context, openApiV2Protobuf(kinds), openApiV2ProtobufType);
    if (negotiate(accept, { transforms: false }) === undefined)
      return answerFailure(notAcceptable(["application/json"]));
    return cacheable(context, openApiV2Json(kinds), "application/json");
  }
  if (path === "/openapi/v3") return cacheable(context, openApiIndex(kinds), "application/json");
  const document = openApiV3(kinds).get(path.slice("/openapi/v3/".length));
  if (document === undefined) return answerFailure(pathNotFound());
  const answer = cacheable(context, document, "application/json");
  // A document requested by its hash is immutable.
  const immutable = first(context.query, "hash") === document.hash;
  if (!immutable) return answer;
  return {
    ...answer,
    headers: {
      ...answer.headers,
      "cache-control": "public, immutable",
      expires: new Date(context.startedMs + 31_536_000_000).toUTCString(),
    },
  };
}

/** The document, or 304 when the client has it already. */
function cacheable(
  context: RequestContext,
  document: Encoded,
  contentType: string,
): Extract<Answer, { kind: "bytes" }> {
  const etag = `"${document.hash}"`;
  const headers = { etag, vary: "Accept", "cache-control": "public" };
  if (context.request.headers["if-none-match"] === etag)
    return { kind: "bytes", code: 304, contentType, bytes: new Uint8Array(0), headers };
  return { kind: "bytes", code: 200, contentType, bytes: document.bytes, headers };
}

/** Like `cacheable`, for a document whose parts are sent one after the other. */
function cacheableParts(context: RequestContext, parts: readonly Encoded[], contentType: string): Answer {
  const hash = parts.map((part) => part.hash).join("");
  const empty = cacheable(context, { bytes: new Uint8Array(0), hash }, contentType);
  return empty.code === 304 ? empty : { ...empty, kind: "pieces", pieces: bytesOf(parts) };
}

async function* bytesOf(parts: readonly Encoded[]): AsyncIterable<Uint8Array> {
  yield* parts.map(({ bytes }) => bytes);
}

function rootPaths(kinds: KindTable): string[] {
  const paths = ["/.well-known/openid-configuration", "/api", "/api/v1", "/apis", "/apis/"];
  for (const { group, versions } of kinds.groups) {
    if (group === "") continue;
    paths.push(`/apis/${group}`, ...versions.map((version) => `/apis/${group}/${version}`));
  }
  for (const endpoint of ["healthz", "livez", "readyz"])
    paths.push(`/${endpoint}`, `/${endpoint}/etcd`, `/${endpoint}/ping`);
  paths.push(
    "/flagz",
    "/metrics",
    "/metrics/slis",
    "/openapi/v2",
    "/openapi/v3",
    "/openapi/v3/",
    "/openid/v1/jwks",
    "/readyz/informer-sync",
    "/readyz/shutdown",
    "/statusz",
    "/version",
  );
  return paths.sort();
}

function issuerDocument(parts: NonResourceParts): unknown {
  const [issuer = ""] = parts.config.issuers;
  return {
    issuer,
    jwks_uri: parts.config.jwksUri ?? `https://${parts.config.advertiseAddress}/openid/v1/jwks`,
    response_types_supported: ["id_token"],
    subject_types_supported: ["public"],
    id_token_signing_alg_values_supported: parts.world.tokenKeys.algorithms,
  };
}
