// The Connections port over node:net.
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { AppError, emptyBytes, messageOf } from "@keelson/base";
import type { Connections } from "@keelson/ports";
import { byteStreamOf } from "../http/byte-stream.ts";
import { splitAddress } from "./health-server.ts";

export function createNodeConnections(): Connections {
  return {
    listen: async (address, connectionsMax, onConnection) => {
      const sockets = new Set<Socket>();
      const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
        sockets.add(socket);
        socket.once("close", () => sockets.delete(socket));
        onConnection(byteStreamOf(socket, emptyBytes), socket.remoteAddress ?? "");
      });
      server.maxConnections = connectionsMax;
      const [host, port] = splitAddress(address);
      await new Promise<void>((resolve, reject) => {
        server.once("error", (error) =>
          reject(
            new AppError("net.address-in-use", `cannot listen on ${address}: ${messageOf(error)}`, { cause: error }),
          ),
        );
        server.listen(port, host, resolve);
      });
      server.on("error", () => undefined); // no descriptor for a new connection: the others go on
      const bound = server.address() as AddressInfo;
      return {
        address: bound.family === "IPv6" ? `[${bound.address}]:${bound.port}` : `${bound.address}:${bound.port}`,
        close: () =>
          new Promise((resolve) => {
            server.close(() => resolve());
            for (const socket of sockets) socket.destroy();
          }),
        retire: () => void server.close(),
      };
    },
    connect: (address, timeoutMs) =>
      new Promise((resolve, reject) => {
        const [host, port] = splitAddress(address);
        const socket = connect({ host, port, allowHalfOpen: true, noDelay: true });
        const failed = (error: Error): void => {
          socket.destroy();
          reject(new AppError("net.unreachable", messageOf(error), { retryable: true, cause: error }));
        };
        socket.once("error", failed);
        socket.setTimeout(timeoutMs, () => {
          socket.destroy();
          reject(new AppError("net.timeout", `no connection within ${timeoutMs} ms`, { retryable: true }));
        });
        socket.once("connect", () => {
          socket.setTimeout(0);
          socket.removeAllListeners("timeout");
          socket.removeListener("error", failed);
          resolve(byteStreamOf(socket, emptyBytes));
        });
      }),
  };
}
