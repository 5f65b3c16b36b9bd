// A client that followed an aggregated server's redirect would take its credentials wherever that server says.
import { utf8 } from "@keelson/base";
import type { HttpClientResponse, HttpOrigin } from "@keelson/ports";

/** Replaces redirects with upstream's 502. */
export function withoutRedirects(origin: HttpOrigin): HttpOrigin {
  return {
    request: async (request) => checked(await origin.request(request)),
    upgrade: async (request) => {
      const answer = await origin.upgrade(request);
      return answer.switched ? answer : { switched: false, response: checked(answer.response) };
    },
    close: () => origin.close(),
  };
}

function checked(response: HttpClientResponse): HttpClientResponse {
  if (response.status < 300 || response.status > 399 || response.headers["location"] === undefined) return response;
  response.cancel();
  return {
    status: 502,
    headers: { "content-type": "text/plain; charset=utf-8" },
    body: refusal(),
    cancel: () => undefined,
  };
}

async function* refusal(): AsyncIterable<Uint8Array> {
  yield utf8("the backend attempted to redirect this request, which is not permitted\n");
}
