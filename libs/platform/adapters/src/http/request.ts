// The HttpRequest port over node's HTTP/1.1 and HTTP/2 requests. The client certificate counts only when the TLS
// stack verified it against the client CA of the listener.
import type { IncomingMessage } from "node:http";
import type { Http2ServerRequest } from "node:http2";
import type { TLSSocket } from "node:tls";
import { AppError, messageOf } from "@keelson/base";
import type { HttpHeaders, HttpRequest } from "@keelson/ports";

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

type Certificate = HttpRequest["clientCertificate"];

type Shown = { readonly certificate: Certificate; readonly endsMs: number };

const uidAttribute = "1.3.6.1.4.1.57683.2";

const known = new WeakMap<object, Shown>();

function certificateOfConnection(request: NodeRequest): Certificate {
  const connection = "stream" in request ? (request.stream.session ?? request.socket) : request.socket;
  return peerCertificate(connection, request.socket as TLSSocket);
}

/**
 * Cached per connection, since decoding a certificate costs more than most requests. Expiry is checked for each
 * request, because TLS checks it only at the handshake.
 */
export function peerCertificate(connection: object, socket: TLSSocket): Certificate {
  let shown = known.get(connection);
  if (shown === undefined) {
    shown = certificateOf(socket);
    known.set(connection, shown);
  }
  return shown.endsMs <= Date.now() ? undefined : shown.certificate;
}

function certificateOf(socket: TLSSocket): Shown {
  const none: Shown = { certificate: undefined, endsMs: Infinity };
  if (typeof socket.getPeerCertificate !== "function" || !socket.authorized) return none;
  const certificate = socket.getPeerCertificate(false);
  const subject = certificate?.subject as unknown as Record<string, string | string[]> | undefined;
  const commonName = subject?.["CN"];
  if (subject === undefined || commonName === undefined) return none;
  const organizations = subject["O"] ?? [];
  const uids = subject[uidAttribute];
  const endsMs = Date.parse(certificate.valid_to);
  return {
    certificate: {
      endsMs,
      commonName: Array.isArray(commonName) ? (commonName.at(-1) ?? "") : commonName,
      organizations: Array.isArray(organizations) ? organizations : [organizations],
      fingerprint: certificate.fingerprint256.replaceAll(":", "").toLowerCase(),
      ...(uids === undefined ? {} : { uids: [uids].flat() }),
    },
    endsMs,
  };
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
