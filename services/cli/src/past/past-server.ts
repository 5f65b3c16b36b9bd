// Serves the API as of one revision: a loopback proxy that turns every read into a list at that revision and rejects
// writes. It has the user's credentials, so it serves only below a secret random path.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";
import { failure, type FailureStatus, isJsonObject, type JsonObject, listAt, textAt } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { readResponse } from "@keelson/control";
import type { Connection } from "../history/connection.ts";
import { type PastRequest, pastRequestOf } from "./past-request.ts";

const json = "application/json";

export async function servePast(
  connection: Connection,
  revision: number,
  port: number,
): Promise<{ readonly url: string; readonly close: () => void }> {
  const secret = `/${randomBytes(16).toString("hex")}`;
  const server = createServer((request, response) => {
    if (request.url?.startsWith(`${secret}/`) !== true) return void response.writeHead(404).end();
    const url = request.url.slice(secret.length);
    serve({ connection, revision, request, response }, url).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else reject(response, failure(502, "ServiceUnavailable", messageOf(error)));
    });
  });
  await once(server.listen(port, "127.0.0.1"), "listening").catch((error: unknown) => {
    throw new AppError("net.address-in-use", `cannot listen on port ${port}: ${messageOf(error)}`, { cause: error });
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${secret}`,
    close: () => server.close().closeAllConnections(),
  };
}

type Exchange = {
  readonly connection: Connection;
  readonly revision: number;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
};

async function serve(exchange: Exchange, url: string): Promise<void> {
  const { request, response } = exchange;
  if (request.headers["impersonate-user"] !== undefined)
    return reject(response, failure(400, "BadRequest", "to impersonate a user, give --as to keelson at, before WHEN"));
  const asked = pastRequestOf(request.method ?? "GET", url, exchange.revision);
  switch (asked.kind) {
    case "rejected":
      return reject(response, failure(405, "MethodNotAllowed", asked.message));
    case "metrics":
      return reject(response, failure(503, "ServiceUnavailable", "a past state has no metrics"));
    case "passed":
    case "list":
      return forward(exchange, asked.target);
    case "get":
      return get(exchange, asked);
    case "watch":
      return watch(exchange, asked);
  }
}

async function forward({ connection, request, response }: Exchange, target: string): Promise<void> {
  const { method = "GET", headers } = request;
  const accept = headers.accept ?? json;
  const upstream = await connection.api.request(
    method === "GET"
      ? { method, target, headers: { accept } }
      : { method, target, headers: { accept, "content-type": headers["content-type"] ?? json }, pieces: request },
  );
  const { warning, "content-type": type = json } = upstream.headers;
  response.writeHead(upstream.status, { "content-type": type, ...(warning !== undefined && { warning }) });
  await pipeline(upstream.body, response);
}

async function get(exchange: Exchange, { target, name }: PastRequest & { kind: "get" }): Promise<void> {
  const list = await readList(exchange, target);
  if (list === undefined) return;
  const [object] = objectsOf(list);
  if (object === undefined)
    return reject(exchange.response, failure(404, "NotFound", `${name} did not exist at that revision`));
  exchange.response.writeHead(200, { "content-type": json }).end(JSON.stringify(object));
}

/** The response stays open until the client closes it. */
async function watch(exchange: Exchange, { target, hasBookmark }: PastRequest & { kind: "watch" }): Promise<void> {
  const { response, revision } = exchange;
  const list = target === undefined ? {} : await readList(exchange, target);
  if (list === undefined) return;
  response.writeHead(200, { "content-type": json }).flushHeaders();
  const send = (type: string, object: JsonObject): boolean => response.write(`${JSON.stringify({ type, object })}\n`);
  for (const object of objectsOf(list)) send("ADDED", object);
  const metadata = { resourceVersion: String(revision), annotations: { "k8s.io/initial-events-end": "true" } };
  if (hasBookmark) send("BOOKMARK", { ...typeOfItems(list), metadata });
}

/** Reads a list as JSON, in the form that the client accepts. Undefined if the server's error has been passed on. */
async function readList({ connection, request, response }: Exchange, target: string): Promise<JsonObject | undefined> {
  const accepted = (request.headers.accept ?? "").split(",").filter((type) => type.trim().startsWith(json));
  const accept = accepted.join(",").replaceAll(/as=PartialObjectMetadata\b/g, "as=PartialObjectMetadataList") || json;
  const upstream = await connection.api.request({ method: "GET", target, headers: { accept } });
  const { warning } = upstream.headers;
  if (warning !== undefined) response.setHeader("warning", warning);
  const { code, body } = await readResponse(upstream);
  if (code === 200) return body;
  response.writeHead(code, { "content-type": json }).end(JSON.stringify(body));
  return undefined;
}

/** Each item as a request for it alone would return it. For a table, that is a table with one row. */
function objectsOf(list: JsonObject): readonly JsonObject[] {
  if (list["kind"] === "Table") return listAt(list, "rows").map((row) => ({ ...list, rows: [row] }));
  return listAt(list, "items")
    .filter(isJsonObject)
    .map((item) => ({ ...typeOfItems(list), ...item }));
}

function typeOfItems(list: JsonObject): JsonObject {
  return { apiVersion: textAt(list, "apiVersion"), kind: textAt(list, "kind").replace(/List$/, "") };
}

function reject(response: ServerResponse, status: FailureStatus): void {
  response.writeHead(status.code, { "content-type": json }).end(JSON.stringify(status));
}
