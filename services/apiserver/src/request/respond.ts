// Sends responses: media type, common headers, warnings, and compression of large bodies.
import { messageOf, toHeaderValue, utf8 } from "@keelson/base";
import {
  encodeProtobufObject,
  type FailureStatus,
  formatYaml,
  internalError,
  type JsonObject,
  protobufDefinitionOf,
} from "@keelson/api";
import type { HttpHeaders } from "@keelson/ports";
import { first, protobufMedia, type Query } from "@keelson/rest";
import { compressFromBytes } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import type { ApiserverWorld } from "../world.ts";
import type { Answer } from "./answer.ts";
import { indentedPieces, JsonIndenter } from "./indent-json.ts";
import { formFor } from "./negotiate.ts";
import type { RequestContext } from "./request-context.ts";

type RespondWorld = Pick<ApiserverWorld, "compress" | "compressPieces" | "telemetry">;

/** Headers sent with every response. */
export function commonHeaders(
  context: Pick<RequestContext, "auditId" | "warnings" | "flow" | "settings">,
): Record<string, string> {
  const { strictTransportSecurity } = context.settings;
  return {
    "audit-id": context.auditId,
    ...(strictTransportSecurity === undefined ? {} : { "strict-transport-security": strictTransportSecurity }),
    "cache-control": "no-cache, private",
    ...(context.flow === undefined
      ? {}
      : {
          "x-kubernetes-pf-flowschema-uid": context.flow.schemaUid,
          "x-kubernetes-pf-prioritylevel-uid": context.flow.levelUid,
        }),
    ...(context.warnings.length === 0
      ? {}
      : { warning: [...new Set(context.warnings)].slice(0, 64).map(warningText).join(", ") }),
  };
}

/** Sends the response and returns its status code. */
export async function respond(context: RequestContext, answer: Answer, world: RespondWorld): Promise<number> {
  switch (answer.kind) {
    case "streamed":
      return 200;
    case "failure":
      return sendFailure(context, answer.status);
    case "bytes":
      return sendBytes(context, answer, world);
    case "pieces":
      return sendPieces(context, answer, world);
    case "object": {
      const encoded = encodeObject(context, answer.object);
      if (!encoded.ok) return sendFailure(context, encoded.status);
      return sendBytes(context, { code: answer.code, ...encoded.value }, world);
    }
  }
}

type Encoded = { readonly contentType: string; readonly bytes: Uint8Array };

/** Encodes an object in the first media type that the client accepts and that the object has. */
function encodeObject(context: RequestContext, object: unknown): Outcome<Encoded> {
  const definition = protobufDefinitionOf(object);
  const form = formFor(context, definition);
  if (!form.ok) return form;
  const { media } = form.value;
  if (media === "yaml")
    return { ok: true, value: { contentType: "application/yaml", bytes: utf8(formatYaml(object)) } };
  const bytes = media === "protobuf" ? encodeProtobufObject(definition ?? "", object as JsonObject) : undefined;
  return { ok: true, value: bytes === undefined ? asJson(object) : { contentType: protobufMedia, bytes } };
}

function asJson(object: unknown): Encoded {
  return { contentType: "application/json", bytes: utf8(`${JSON.stringify(object)}\n`) };
}

function isPretty(query: Query, contentType: string): boolean {
  return contentType === "application/json" && /^(1|t|true)$/i.test(first(query, "pretty"));
}

function formatted({ query }: RequestContext, { contentType, bytes }: Encoded): Uint8Array {
  return isPretty(query, contentType) ? new JsonIndenter().push(bytes) : bytes;
}

async function sendPieces(
  { request, response, ...context }: RequestContext,
  { code, contentType, pieces: compact, headers }: Extract<Answer, { readonly kind: "pieces" }>,
  { compressPieces }: RespondWorld,
): Promise<number> {
  const pieces = isPretty(context.query, contentType) ? indentedPieces(compact) : compact;
  const packed = context.settings.isCompressed && acceptsGzip(request.headers) ? compressPieces?.(pieces) : undefined;
  response.head(code, {
    ...commonHeaders(context),
    "content-type": contentType,
    ...(packed === undefined ? {} : { "content-encoding": "gzip", vary: "Accept-Encoding" }),
    ...headers,
  });
  if (request.method !== "HEAD") {
    for await (const piece of packed ?? pieces) {
      if (response.closed) return clientClosed;
      if (!response.write(piece)) await response.drained();
    }
  }
  response.end();
  return code;
}

/** nginx's status code for a client that disconnected. */
const clientClosed = 499;

export function acceptsGzip(headers: HttpHeaders): boolean {
  return /\bgzip\b/.test(headers["accept-encoding"] ?? "");
}

/** A Status is sent as JSON if the client accepts none of its encodings. */
export function sendFailure(context: RequestContext, failure: FailureStatus): number {
  const status = context.progress.hasWritten ? afterWrite(failure) : failure;
  context.trail?.fails(status);
  const retry = status.details?.retryAfterSeconds;
  const encoded = encodeObject(context, status);
  const { contentType, bytes: compact } = encoded.ok ? encoded.value : asJson(status);
  const bytes = formatted(context, { contentType, bytes: compact });
  context.response.head(status.code, {
    ...commonHeaders(context),
    "content-type": contentType,
    "content-length": String(bytes.length),
    ...(retry === undefined || retry === 0 ? {} : { "retry-after": String(retry) }),
    ...(status.code === 401 ? { "www-authenticate": 'Bearer realm="kubernetes"' } : {}),
  });
  context.response.end(bytes);
  return status.code;
}

/** A 4xx, a 503 and Retry-After all tell the client that nothing has changed, and that it can repeat the request. */
function afterWrite(status: FailureStatus): FailureStatus {
  const isRefusal = status.code < 500 || status.code === 503 || (status.details?.retryAfterSeconds ?? 0) > 0;
  return isRefusal ? internalError(`the request took effect in part, and then failed: ${status.message}`) : status;
}

type Bytes = {
  readonly code: number;
  readonly contentType: string;
  readonly bytes: Uint8Array;
  readonly headers?: HttpHeaders;
};

async function sendBytes(context: RequestContext, answer: Bytes, world: RespondWorld): Promise<number> {
  const { request, response } = context;
  let bytes = formatted(context, answer);
  let encoding: string | undefined;
  if (bytes.length >= compressFromBytes && context.settings.isCompressed && acceptsGzip(request.headers)) {
    try {
      bytes = await world.compress(bytes);
      encoding = "gzip";
    } catch (error) {
      world.telemetry.logger.log("warn", "failed to compress a response", { cause: messageOf(error) });
    }
  }
  response.head(answer.code, {
    ...commonHeaders(context),
    "content-type": answer.contentType,
    "content-length": String(bytes.length),
    ...(encoding === undefined ? {} : { "content-encoding": encoding, vary: "Accept-Encoding" }),
    ...answer.headers,
  });
  response.end(request.method === "HEAD" ? undefined : bytes);
  return answer.code;
}

/** RFC 7234 warning value, code 299 as Kubernetes uses it. */
function warningText(text: string): string {
  const clean = text.replaceAll(/\p{Cc}/gu, "").slice(0, 1024);
  return toHeaderValue(`299 - "${clean.replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"`);
}
