// Requests to the real cluster and to its copy. Every request to the real cluster passes `withoutEffect`.
import { type JsonObject, type ResourceType, splitKey } from "@keelson/api";
import { assert, productVersion, utf8 } from "@keelson/base";
import {
  type ApiClient,
  type ApiResponse,
  createPatientClient,
  objectPath,
  type Query,
  readResponse,
  withQuery,
} from "@keelson/control";
import type { Clock, HttpClientRequest, HttpClientResponse } from "@keelson/ports";

/** Adds the caller's credentials, as `ApiTransport.request` does. */
export type Send = (request: HttpClientRequest) => Promise<HttpClientResponse>;

export const metadataOnly = { accept: "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1" };

/** Lets only reads and dry runs through. An API server ignores the query of a DELETE that has a body. */
export function withoutEffect(send: Send): Send {
  return (request) => {
    const { method, target, body } = request;
    const isDryRun = /[?&]dryRun=All(?:&|$)/.test(target) && (method !== "DELETE" || body === undefined);
    assert(method === "GET" || isDryRun, "a plan only reads and makes dry runs", { method, target });
    return send(request);
  };
}

export function clientOver(send: Send, clock: Clock): ApiClient {
  const upgrade = (): never => {
    throw new TypeError("the API client upgrades no connections");
  };
  const noCredentials = { ca: undefined, certificate: undefined, key: undefined, token: undefined };
  return createPatientClient({
    http: { origin: () => ({ request: send, upgrade, close: () => undefined }) },
    clock,
    config: { ...noCredentials, servers: ["https://cluster"], namespace: undefined },
    userAgent: `keelson/${productVersion}`,
  });
}

/** Returns a client whose lists have only the metadata of their objects. */
export function metadataClientOver(send: Send, clock: Clock): ApiClient {
  const accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";
  return clientOver((sent) => send({ ...sent, headers: { ...sent.headers, accept } }), clock);
}

/** One write, which the typed client cannot make as a dry run. */
export type WriteRequest = {
  readonly method: "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  readonly query?: Query;
  readonly body?: object;
  readonly contentType?: string;
};

export async function write(send: Send, request: WriteRequest, { isDryRun = true } = {}): Promise<ApiResponse> {
  const { method, path, query, body, contentType = "application/json" } = request;
  const target = withQuery(path, { ...query, dryRun: isDryRun && "All" });
  const content = body && { headers: { "content-type": contentType }, body: utf8(JSON.stringify(body)) };
  return readResponse(await send({ method, target, ...content }));
}

export function mergePatchRequest(type: ResourceType, key: string, patch: JsonObject): WriteRequest {
  return { method: "PATCH", path: objectPath(type, key), body: patch, contentType: "application/merge-patch+json" };
}

export function deleteRequest(type: ResourceType, key: string): WriteRequest {
  return { method: "DELETE", path: objectPath(type, key), query: { propagationPolicy: "Background" } };
}

export function evictionRequest(pods: ResourceType, key: string): WriteRequest {
  const body = { apiVersion: "policy/v1", kind: "Eviction", metadata: splitKey(key) };
  return { method: "POST", path: objectPath(pods, key, "eviction"), body };
}
