// The ByteStream port over a socket.
import type { Duplex, Writable } from "node:stream";
import { AppError, messageOf } from "@keelson/base";
import type { ByteStream } from "@keelson/ports";

/** `head`: bytes that arrived together with the last HTTP message and belong to the stream. */
export function byteStreamOf(socket: Duplex, head: Uint8Array): ByteStream {
  if (head.length > 0) socket.unshift(head);
  socket.on("error", () => undefined); // the reader gets the error; a writer only needs the close
  surviveFailedWrites(socket);
  return {
    incoming: {
      async *[Symbol.asyncIterator]() {
        try {
          // Reading ends before writing does: the socket must outlive this loop.
          for await (const chunk of socket.iterator({ destroyOnReturn: false })) yield chunk as Uint8Array;
        } catch (error) {
          throw new AppError("net.disconnected", messageOf(error), { retryable: true, cause: error });
        }
      },
    },
    write: (bytes) => !socket.writable || socket.write(bytes),
    drained: () =>
      new Promise((resolve) => {
        if (!socket.writable || !socket.writableNeedDrain) return resolve();
        const done = (): void => {
          socket.removeListener("drain", done);
          socket.removeListener("close", done);
          resolve();
        };
        socket.once("drain", done);
        socket.once("close", done);
      }),
    end: () => void socket.end(),
    cut: () => void socket.destroy(),
  };
}

/**
 * Keeps a socket readable after a failed write. If a container exits before reading its input, the runtime sends the
 * exit status and closes while we are still writing. Node would destroy the socket, and lose the unread status.
 */
function surviveFailedWrites(socket: Writable): void {
  const { _write: write, _writev: writev } = socket;
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, () => done());
  if (writev !== undefined && writev !== null)
    socket._writev = (chunks, done) => writev.call(socket, chunks, () => done());
}
