// Asks a server for gzip and decodes its responses, as Go's http.Transport does. The body is decoded as it is read, so
// a caller's limit on its size applies to the decoded bytes.
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { AppError, messageOf } from "@keelson/base";
import type { HttpClientResponse, HttpOrigin } from "@keelson/ports";

export function acceptingGzip(origin: HttpOrigin): HttpOrigin {
  return {
    upgrade: (request) => origin.upgrade(request),
    close: () => origin.close(),
    request: async (request) => {
      const response = await origin.request({ ...request, headers: { ...request.headers, "accept-encoding": "gzip" } });
      return response.headers["content-encoding"]?.toLowerCase() === "gzip" ? decoded(response) : response;
    },
  };
}

function decoded(response: HttpClientResponse): HttpClientResponse {
  const { "content-encoding": _encoding, "content-length": _length, ...headers } = response.headers;
  let isCancelled = false;
  const cancel = (): void => {
    isCancelled = true;
    response.cancel();
  };
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      // A failure of either stream ends the loop.
      yield* pipeline(response.body, createGunzip(), () => undefined);
    } catch (error) {
      if (!isCancelled) throw new AppError("net.disconnected", messageOf(error), { retryable: true, cause: error });
    }
  }
  return { status: response.status, headers, body: body(), cancel };
}
