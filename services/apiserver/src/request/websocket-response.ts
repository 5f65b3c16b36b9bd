// Sends each line of a response as a WebSocket text message, which is how some non-Go clients watch. Until the headers
// are sent it is an ordinary HTTP response, so errors are returned normally.
import type { ByteStream, HttpResponse, Scope } from "@keelson/ports";
import { WebSocketEnd } from "@keelson/streams";

const lineEnd = 0x0a;
const normalClosure = 1000;

/** The response itself when the client does not ask for a WebSocket. Each `write` has to be one line. */
export function overWebSocket(
  response: HttpResponse,
  headers: Readonly<Record<string, string>>,
  scope: Scope,
): HttpResponse {
  const { switchProtocols } = response;
  if (switchProtocols === undefined || headers["upgrade"]?.toLowerCase() !== "websocket") return response;
  // Client messages other than ping and close are ignored.
  const socket = new WebSocketEnd(() => undefined);
  const left: (() => void)[] = [];
  let stream: ByteStream | undefined;
  let closed = false;
  const flush = (): boolean => {
    let isWritable = true;
    for (const bytes of socket.take()) isWritable = stream?.write(bytes) ?? true;
    return isWritable;
  };
  const close = (): void => {
    if (closed) return;
    closed = true;
    for (const callback of left.splice(0)) callback();
  };
  const listen = async (incoming: AsyncIterable<Uint8Array>): Promise<void> => {
    try {
      for await (const bytes of incoming) {
        socket.receive(bytes);
        flush();
        if (socket.over) break;
      }
    } catch {
      // a broken connection is treated as a close
    }
    stream?.end();
    close();
  };
  return {
    head: () => {
      const opened = switchProtocols({});
      stream = opened;
      scope.run("client of a watch", () => listen(opened.incoming));
    },
    write: (bytes) => {
      socket.sendLine(bytes.at(-1) === lineEnd ? bytes.subarray(0, -1) : bytes);
      return flush();
    },
    drained: async () => stream?.drained(),
    end: () => {
      socket.close(normalClosure);
      flush();
      stream?.end();
    },
    get closed() {
      return closed || response.closed;
    },
    onClose: (callback) => {
      if (closed) callback();
      else left.push(callback);
    },
  };
}
