// Answers an HTTP/1.1 request that Node's parser has rejected. Node would close the socket at once. With unread bytes in it,
// the kernel then sends a reset, which can overtake the response, and the client never learns what was wrong.
import type { Server, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { malformedRequestLingerMs } from "./limits.ts";
import { STATUS_CODES } from "./node-http.ts";

/** The statuses that Node itself sends. Any other error is a 400. */
const statusOfCode: Readonly<Record<string, number>> = {
  ERR_HTTP_REQUEST_TIMEOUT: 408,
  HPE_CHUNK_EXTENSIONS_OVERFLOW: 413,
  HPE_HEADER_OVERFLOW: 431,
};

/** Node keeps a connection's current response in this property. */
type HttpSocket = Duplex & { readonly _httpMessage?: ServerResponse | null };

export function answerMalformedRequests(server: Server): void {
  const lingering = new WeakSet<Duplex>();
  server.on("clientError", (error: NodeJS.ErrnoException, socket: HttpSocket) => {
    // The parser reports its error again for each piece that it discards.
    if (lingering.has(socket)) return;
    const response = socket._httpMessage ?? undefined;
    const status = statusOfCode[error.code ?? ""] ?? 400;
    if (socket.writable && response?.headersSent !== true)
      socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`);
    // Only a parser that has failed discards what follows, and a running handler must learn at once that its client is gone.
    const mayLinger = socket.writable && response === undefined && error.code?.startsWith("HPE_") === true;
    if (!mayLinger) {
      socket.destroy(error);
      return;
    }
    lingering.add(socket);
    socket.end();
    setTimeout(() => socket.destroy(), malformedRequestLingerMs).unref();
  });
}
