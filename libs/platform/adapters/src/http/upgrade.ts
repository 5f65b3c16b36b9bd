// HTTP/1.1 upgrade requests. They go to the same handler as other requests. The connection is handed over only if the
// handler switches protocols; otherwise its response is sent and the connection is closed.
import { createHash } from "node:crypto";
import type { IncomingMessage, ServerResponse as NodeResponse } from "node:http";
import type { Server, Socket } from "node:net";
import { finished } from "node:stream";
import { emptyBytes } from "@keelson/base";
import type { HttpHandler, HttpHeaders } from "@keelson/ports";
import { byteStreamOf } from "./byte-stream.ts";
import { streamKeepAliveMs } from "./limits.ts";
import { ServerResponse } from "./node-http.ts";
import { wrapRequest } from "./request.ts";
import { wrapResponse } from "./response.ts";

/** RFC 6455, section 1.3. */
const webSocketGuid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

/** False for h2c upgrades, which a server may ignore, and for requests with a body. */
export function isUpgradeRequest({ headers }: IncomingMessage): boolean {
  const hasBody = (headers["content-length"] ?? "0") !== "0" || headers["transfer-encoding"] !== undefined;
  return !hasBody && !/^h2c\b/i.test(headers.upgrade ?? "");
}

export function serveUpgrades(server: Server, handler: HttpHandler): void {
  server.on("upgrade", (request: IncomingMessage, socket: Socket, head: Buffer) => {
    const raw = responseOn(request, socket);
    if (raw === undefined) return;
    const response = wrapResponse(raw, true, (headers) => {
      raw.detachSocket(socket);
      socket.write(switchingHead(request, headers));
      return byteStreamOf(socket, head);
    });
    handler({ ...wrapRequest(request), body: async () => emptyBytes, pieces: noPieces }, response).catch(() =>
      socket.destroy(),
    );
  });
}

/**
 * The response to an upgrade request, which closes the connection when it ends. If the request was pipelined behind one
 * that is still being answered, the connection is closed at once and there is no response.
 */
export function responseOn(request: IncomingMessage, socket: Socket): NodeResponse | undefined {
  socket.on("error", () => undefined);
  socket.setTimeout(0);
  socket.setKeepAlive(true, streamKeepAliveMs);
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  try {
    response.assignSocket(socket);
  } catch {
    socket.destroy();
    return undefined;
  }
  response.once("finish", () => socket.end());
  forwardDrain(socket, response);
  endWithClient(socket, response);
  return response;
}

/** Node's server passes a socket's `drain` on to its response, but no longer once the request asks for an upgrade. */
function forwardDrain(socket: Socket, response: NodeResponse): void {
  Object.defineProperty(response, "writableNeedDrain", { get: () => socket.writableNeedDrain });
  socket.on("drain", () => response.socket === socket && response.emit("drain"));
}

/**
 * After the head of an ordinary response, no other protocol will read the socket. This reads it instead, so that the
 * response closes when the client leaves, even if there is nothing to write.
 */
function endWithClient(socket: Socket, response: NodeResponse): void {
  const writeHead = response.writeHead.bind(response) as (...head: unknown[]) => NodeResponse;
  response.writeHead = (...head: unknown[]) => {
    finished(socket.resume(), { writable: false }, () => socket.end());
    return writeHead(...head);
  };
}

async function* noPieces(): AsyncGenerator<Uint8Array> {}

function switchingHead({ headers: asked }: IncomingMessage, headers: HttpHeaders): string {
  const key = asked["sec-websocket-key"];
  const all: Record<string, string> = { connection: "Upgrade", upgrade: asked.upgrade ?? "" };
  if (key !== undefined)
    all["sec-websocket-accept"] = createHash("sha1").update(`${key}${webSocketGuid}`).digest("base64");
  Object.assign(all, headers);
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value.replaceAll(/[\r\n]/g, " ")}\r\n`);
  return `HTTP/1.1 101 Switching Protocols\r\n${lines.join("")}\r\n`;
}
