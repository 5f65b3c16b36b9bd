// Listening and graceful shutdown of an HTTP server: it stops accepting, lets requests in flight finish, then destroys
// the rest.
import type { Http2Session } from "node:http2";
import type { AddressInfo, Server, Socket } from "node:net";
import { AppError, messageOf } from "@keelson/base";
import type { HttpListener } from "@keelson/ports";
import { splitAddress } from "../node/health-server.ts";

/** Rejects with AppError `net.address-in-use` if the port is taken. `drain` is called at shutdown. */
export async function listenOn(server: Server, address: string, drain?: () => void): Promise<HttpListener> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => {
    socket.setNoDelay(true);
    socket.on("error", () => undefined); // a reset by the peer is not our error
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  const sessions = new Set<Http2Session>();
  server.on("session", (session: Http2Session) => {
    sessions.add(session);
    session.once("close", () => sessions.delete(session));
  });
  await bind(server, address);
  return listenerOf(server, sockets, () => {
    // GOAWAY: clients open their next request elsewhere while those in progress finish.
    for (const session of sessions) session.close();
    const closable = server as Server & { closeIdleConnections?: () => void };
    closable.closeIdleConnections?.();
    drain?.();
  });
}

async function bind(server: Server, address: string): Promise<void> {
  const [host, port] = splitAddress(address);
  await new Promise<void>((resolve, reject) => {
    const failed = (error: Error): void =>
      reject(new AppError("net.address-in-use", `cannot listen on ${address}: ${messageOf(error)}`, { cause: error }));
    server.once("error", failed);
    server.listen(port, host, () => {
      server.removeListener("error", failed);
      server.on("error", () => undefined);
      resolve();
    });
  });
}

function listenerOf(server: Server, sockets: ReadonlySet<Socket>, drain: () => void): HttpListener {
  const bound = server.address() as AddressInfo;
  return {
    address: bound.family === "IPv6" ? `[${bound.address}]:${bound.port}` : `${bound.address}:${bound.port}`,
    close: (graceMs) =>
      new Promise((resolve) => {
        const cut = setTimeout(() => {
          for (const socket of sockets) socket.destroy();
        }, graceMs);
        server.close(() => {
          clearTimeout(cut);
          resolve();
        });
        drain();
      }),
  };
}
