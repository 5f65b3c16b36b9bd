// Wraps a response to observe when its headers are sent, which is when a streaming response has started.
import type { HttpResponse } from "@keelson/ports";

/** Returns a response that calls `onHead` when the headers are sent. */
export function observeHead(response: HttpResponse, onHead: (code: number) => void): HttpResponse {
  const { switchProtocols } = response;
  return {
    head: (code, headers, options) => {
      onHead(code);
      response.head(code, headers, options);
    },
    write: (bytes) => response.write(bytes),
    drained: () => response.drained(),
    end: (bytes) => response.end(bytes),
    get closed() {
      return response.closed;
    },
    onClose: (callback) => response.onClose(callback),
    ...(switchProtocols === undefined
      ? {}
      : {
          switchProtocols: (headers) => {
            onHead(101);
            return switchProtocols(headers);
          },
        }),
  };
}
