// Serves HTTP/1.1 and HTTP/2 without TLS on one port. The first bytes of a connection tell which one the client speaks.
import type { Http2Server, Http2ServerResponse, Http2Session } from "node:http2";
import type { Server, Socket } from "node:net";
import { headersTimeoutMs, keepAliveTimeoutMs } from "../http/limits.ts";

/** "PRI * HTTP/2.0" opens every HTTP/2 connection, and PRI is no HTTP/1.1 method. */
const preface = "PRI";

/** `http1` is the server that listens. It also emits the sessions of `http2`, so that closing it closes them. */
export function shareWithH2c(http1: Server, http2: Http2Server): void {
  const http1Listeners = http1.listeners("connection") as ((socket: Socket) => void)[];
  http1.removeAllListeners("connection");
  http1.on("connection", (socket: Socket) =>
    peek(socket, (isHttp2) => {
      if (isHttp2) return void http2.emit("connection", socket);
      for (const listener of http1Listeners) listener.call(http1, socket);
      socket.resume();
    }),
  );
  http2.on("session", (session: Http2Session) => {
    // `close` lets open streams finish, however long they stay idle.
    session.setTimeout(keepAliveTimeoutMs, () => session.close());
    http1.emit("session", session);
  });
  http2.on("sessionError", () => undefined);
  http2.on("connect", (_request, response: Http2ServerResponse) => response.writeHead(400).end());
}

function peek(socket: Socket, decided: (isHttp2: boolean) => void): void {
  const timer = setTimeout(() => socket.destroy(), headersTimeoutMs);
  const abandon = (): void => void socket.destroy();
  let head = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    head = Buffer.concat([head, chunk]);
    const start = head.toString("latin1", 0, preface.length);
    if (start.length < preface.length && preface.startsWith(start)) return;
    clearTimeout(timer);
    socket.removeListener("data", onData).removeListener("end", abandon).pause().unshift(head);
    decided(start === preface);
  };
  socket.on("data", onData).once("end", abandon);
  socket.once("close", () => clearTimeout(timer));
}
