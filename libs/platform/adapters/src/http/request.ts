// The HttpRequest port over node's HTTP/1.1 and HTTP/2 requests. The client certificate counts only when the TLS
// stack verified it against the client CA of the listener.
import type { IncomingMessage } from "node:http";
import type { Http2ServerRequest } from "node:http2";
import type { TLSSocket } from "node:tls";
import { AppError, messageOf } from "@keelson/base";
import type { HttpHeaders, HttpRequest } from "@keelson/ports";
import { clientCertificateOf } from "../identity/client-certificate.ts";

export type NodeRequest = IncomingMessage | Http2ServerRequest;

/** Wraps one request; its body stays unread until `body` is called. */
export function wrapRequest(request: NodeRequest): HttpRequest {
  const url = request.url ?? "/";
  const mark = url.indexOf("?");
  return {
    method: request.method ?? "GET",
    path: mark < 0 ? url : url.slice(0, mark),
    query: mark < 0 ? "" : url.slice(mark + 1),
    headers: flattenHeaders(request.headers),
    repeated: repeatedHeaders(request),
    remoteAddress: request.socket.remoteAddress ?? "",
    clientCertificate: certificateOfConnection(request),
    body: (maxBytes) => readBody(request, maxBytes),
    pieces: () => piecesOf(request),
  };
}

/** Lower-case names, repeated values joined; HTTP/2 pseudo-headers become their HTTP/1.1 form. */
export function flattenHeaders(headers: Readonly<Record<string, string | readonly string[] | undefined>>): HttpHeaders {
  const flat: Record<string, string> = Object.create(null) as Record<string, string>;
  for (const [name, value] of Object.entries(headers)) {
    if (value === undefined) continue;
    const text = typeof value === "string" ? value : value.join(", ");
    if (!name.startsWith(":")) flat[name] = text;
    else if (name === ":authority") flat["host"] ??= text;
  }
  return flat;
}

function repeatedHeaders({ headers, rawHeaders }: NodeRequest): HttpRequest["repeated"] {
  if (rawHeaders.length === 2 * Object.keys(headers).length) return undefined;
  const all = new Map<string, string[]>();
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = (rawHeaders[at] as string).toLowerCase();
    const values = all.get(name) ?? [];
    values.push(rawHeaders[at + 1] as string);
    all.set(name, values);
  }
  const repeated = Object.create(null) as Record<string, readonly string[]>;
  for (const [name, values] of all) if (values.length > 1) repeated[name] = values;
  return repeated;
}

type Certificate = HttpRequest["clientCertificate"];

const known = new WeakMap<object, Certificate>();

function certificateOfConnection(request: NodeRequest): Certificate {
  const connection = "stream" in request ? (request.stream.session ?? request.socket) : request.socket;
  return peerCertificate(connection, request.socket as TLSSocket);
}

/**
 * Cached per connection, since decoding a certificate costs more than most requests. Expiry is checked for each
 * request, because TLS checks it only at the handshake.
 */
export function peerCertificate(connection: object, socket: TLSSocket): Certificate {
  if (!known.has(connection)) known.set(connection, clientCertificateOf(socket));
  const certificate = known.get(connection);
  return (certificate?.endsMs ?? Infinity) <= Date.now() ? undefined : certificate;
}

async function* piecesOf(request: NodeRequest): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of request) yield chunk as Uint8Array;
  } catch (error) {
    throw new AppError("net.disconnected", messageOf(error), { cause: error });
  }
}

function readBody(request: NodeRequest, maxBytes: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const cut = (): void => reject(new AppError("net.disconnected", "the client went away while sending its request"));
    // If the client disconnected before the body is read, the close event has already fired.
    const isGone = "stream" in request ? request.stream.destroyed : request.destroyed;
    if (isGone || request.readableEnded) return cut();
    const chunks: Buffer[] = [];
    let length = 0;
    const tooLarge = (): void => {
      request.removeAllListeners("data");
      request.resume(); // the rest is read and dropped, bounded by the request timeout
      reject(new AppError("http.body-too-large", `the body is larger than ${maxBytes} bytes`));
    };
    if (Number(request.headers["content-length"] ?? 0) > maxBytes) return tooLarge();
    request.on("data", (chunk: Buffer) => {
      length += chunk.length;
      if (length > maxBytes) tooLarge();
      else chunks.push(chunk);
    });
    request.on("end", () => resolve(chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks)));
    request.on("aborted", cut);
    request.on("error", cut);
    request.on("close", cut);
  });
}
