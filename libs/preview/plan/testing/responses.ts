// Responses that a test gives in place of the cluster.
import { Readable } from "node:stream";
import { utf8 } from "@keelson/base";
import type { HttpClientResponse } from "@keelson/ports";
import type { Send } from "../src/cluster/requests.ts";

/** Returns a response with a JSON body. */
export function responseOf(status: number, body: object): HttpClientResponse {
  return {
    status,
    headers: { "content-type": "application/json" },
    body: Readable.from([utf8(JSON.stringify(body))]),
    cancel: () => undefined,
  };
}

/** Answers as an authorizer does to the requests that match. */
export function forbidding(pattern: RegExp): (send: Send) => Send {
  const message =
    'things "x" is forbidden: User "ci" cannot patch resource "things" in API group "" in the namespace "default"';
  return (send) => async (request) =>
    pattern.test(request.target) ? responseOf(403, { kind: "Status", code: 403, message }) : send(request);
}
