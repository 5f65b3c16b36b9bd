// Reads API server responses: whole JSON bodies, and the lines of a watch stream.
import { parseExactJson } from "@keelson/api";
import { AppError, concatBytes, messageOf, text } from "@keelson/base";
import type { HttpClientResponse } from "@keelson/ports";
import type { ApiFailure } from "./contract.ts";
import { responseBytesMax, watchLineBytesMax } from "./limits.ts";
import { LineSplitter } from "./lines.ts";
import { withoutOwners } from "./managed-fields.ts";

/** A response that was too large to read: for the memory (`api.malformed`), or for the link within the timeout (`net.timeout`). */
export class OversizedResponse extends AppError {}

/** Reads and parses the whole response, after `shorten` has seen its JSON. Throws AppError `api.malformed`, or the connection's error. */
export async function readJson(response: HttpClientResponse, shorten = (json: string) => json): Promise<unknown> {
  const bytes = await readAll(response);
  if (bytes.length === 0) return undefined;
  const type = response.headers["content-type"] ?? "";
  if (!type.includes("json")) return text(bytes);
  return parseJson(shorten(text(bytes)));
}

async function readAll(response: HttpClientResponse): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of response.body) {
    length += part.length;
    if (length > responseBytesMax) {
      response.cancel();
      throw new OversizedResponse("api.malformed", `response is larger than ${responseBytesMax} bytes`);
    }
    parts.push(part);
  }
  return parts.length === 1 ? (parts[0] as Uint8Array) : concatBytes(parts);
}

/** One parsed value per line, as they arrive; by default objects are without their managedFields. */
export async function* readWatchLines(body: AsyncIterable<Uint8Array>, withOwners = false): AsyncGenerator<unknown> {
  const splitter = new LineSplitter(watchLineBytesMax);
  for await (const chunk of body)
    for (const line of splitter.push(chunk)) if (line !== "") yield parseJson(withOwners ? line : withoutOwners(line));
}

export function parseJson(json: string): unknown {
  try {
    return parseExactJson(json);
  } catch (error) {
    throw new AppError("api.malformed", `the API server sent malformed JSON: ${messageOf(error)}`, { cause: error });
  }
}

/** Converts an error response to an ApiFailure, whether its body is a Status or plain text. */
export function failureOf(httpStatus: number, body: unknown, retryAfter: string | undefined): ApiFailure {
  const fields = typeof body === "object" && body !== null ? (body as Readonly<Record<string, unknown>>) : {};
  const details = fields["details"];
  const seconds = Number(retryAfter ?? (details as { retryAfterSeconds?: unknown } | undefined)?.retryAfterSeconds);
  return {
    code: typeof fields["code"] === "number" ? fields["code"] : httpStatus,
    reason: typeof fields["reason"] === "string" && fields["reason"] !== "" ? fields["reason"] : reasonOf(httpStatus),
    message:
      typeof fields["message"] === "string"
        ? fields["message"]
        : typeof body === "string"
          ? body.trim()
          : `status ${httpStatus}`,
    ...(details === undefined ? {} : { details }),
    ...(Number.isFinite(seconds) && seconds >= 0 ? { retryAfterSeconds: seconds } : {}),
  };
}

const reasons: Readonly<Record<number, string>> = {
  400: "BadRequest",
  401: "Unauthorized",
  403: "Forbidden",
  404: "NotFound",
  405: "MethodNotAllowed",
  409: "Conflict",
  410: "Gone",
  413: "RequestEntityTooLarge",
  415: "UnsupportedMediaType",
  422: "Invalid",
  429: "TooManyRequests",
  500: "InternalError",
  503: "ServiceUnavailable",
  504: "Timeout",
};

function reasonOf(status: number): string {
  return reasons[status] ?? "Unknown";
}
