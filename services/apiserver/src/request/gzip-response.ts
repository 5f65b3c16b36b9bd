// The gzip encoding of a watch that begins with the current objects. Those are compressed. Later events go into the
// stream as they are, because each would have to be compressed once per watcher.
import { concatBytes } from "@keelson/base";
import type { HttpResponse } from "@keelson/ports";
import { watchListPieceBytes } from "../limits.ts";
import type { GzipStream } from "../world.ts";

export type GzipResponse = HttpResponse & {
  /** Sends what is buffered. From now on, each write is sent at once. */
  endInitialEvents(): void;
};

export function gzipResponse(response: HttpResponse, gzip: GzipStream): GzipResponse {
  let buffered: Uint8Array[] = [];
  let bufferedBytes = 0;
  let isInitial = true;
  const flush = (): boolean => {
    if (bufferedBytes === 0) return true;
    const piece = gzip.compress(concatBytes(buffered));
    buffered = [];
    bufferedBytes = 0;
    return response.write(piece);
  };
  const write = (bytes: Uint8Array): boolean => {
    if (!isInitial) return response.write(gzip.store(bytes));
    buffered.push(bytes);
    bufferedBytes += bytes.length;
    return bufferedBytes < watchListPieceBytes || flush();
  };
  return {
    head: (code, headers, options) =>
      response.head(code, { ...headers, "content-encoding": "gzip", vary: "Accept-Encoding" }, options),
    write,
    endInitialEvents: () => {
      flush();
      isInitial = false;
    },
    drained: () => response.drained(),
    end: (bytes) => {
      if (bytes !== undefined) write(bytes);
      flush();
      response.end(gzip.end());
    },
    get closed() {
      return response.closed;
    },
    onClose: (callback) => response.onClose(callback),
  };
}
