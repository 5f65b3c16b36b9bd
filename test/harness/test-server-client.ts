// The real API client, connected to an API server in this process.
import { text, utf8 } from "@keelson/base";
import { type ApiClient, createApiClient } from "@keelson/control";
import type { Clock, HttpOrigin } from "@keelson/ports";
import type { TestRequest, TestServer } from "../../services/apiserver/src/testing/test-server.ts";

/** Every request is made as `user`, by default an administrator. Watches are not supported. */
export function clientOf(server: TestServer, clock: Clock, user?: TestRequest["user"]): ApiClient {
  const origin: HttpOrigin = {
    request: async ({ method, target, headers = {}, body }) => {
      const sent = body === undefined ? {} : { body: JSON.parse(text(body)) as unknown };
      const answer = await server.send({
        method,
        path: target,
        headers,
        ...sent,
        ...(user === undefined ? {} : { user }),
      });
      async function* pieces(): AsyncGenerator<Uint8Array> {
        yield utf8(answer.text());
      }
      return { status: answer.code, headers: answer.headers, body: pieces(), cancel: () => undefined };
    },
    upgrade: () => Promise.reject(new Error("upgrades are not supported")),
    close: () => undefined,
  };
  const config = {
    servers: ["https://127.0.0.1:6443"],
    ca: undefined,
    certificate: undefined,
    key: undefined,
    token: undefined,
    namespace: "default",
  };
  return createApiClient({ http: { origin: () => origin }, clock, config, userAgent: "test" });
}
