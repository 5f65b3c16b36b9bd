// An HTTP/2 connection to a member that costs its process little: input is read into one buffer, output is written once per turn.
import { connect, type Socket } from "node:net";
import { Connection } from "@keelson/http2";

export type BareConnection = { readonly socket: Socket; readonly connection: Connection };

const input = new Uint8Array(256 * 1024);

export function connectBare(port: number, failed: (error: Error) => void): BareConnection {
  const receive = (length: number): boolean => {
    connection.receive(input.subarray(0, length), performance.now());
    return true;
  };
  const flush = (): void => {
    if (connection.outputBytes === 0 || socket.destroyed) return;
    const output = connection.takeOutput();
    socket.write(output);
    if (socket.writableLength === 0) connection.recycle(output);
    connection.pump();
  };
  const socket = connect({ port, host: "127.0.0.1", noDelay: true, onread: { buffer: input, callback: receive } });
  socket.on("error", failed);
  socket.on("close", () => failed(new Error("a server closed its connection")));
  const connection = new Connection("client", {
    onOutput: () => queueMicrotask(() => process.nextTick(flush)),
    onRequest: () => {},
    onGoaway: (_, text) => failed(new Error(`a server goes away: ${text}`)),
    onPong: () => {},
    onEnd: ({ text }) => failed(new Error(`a connection ends: ${text}`)),
  });
  connection.start();
  return { socket, connection };
}
