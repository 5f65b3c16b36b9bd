// Tests an API server that hangs while its connections stay open: a stalled response counts as no response, and watches
// move to another server once a request has timed out.
import { resources } from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import type { HttpClient, HttpClientResponse } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createApiClient } from "./api-client.ts";
import { attemptTimeoutMs } from "./limits.ts";

const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
const config = {
  servers: ["https://h:1", "https://h:2"],
  ca: undefined,
  certificate: undefined,
  key: undefined,
  token: undefined,
  namespace: undefined,
};

const bookmark = '{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"5"}}}\n';

/** A response that ends after `text`, or hangs until it is cancelled. */
function answer(text: string, ends: boolean): HttpClientResponse {
  const cancelled = Promise.withResolvers<void>();
  const body = async function* (): AsyncGenerator<Uint8Array> {
    yield utf8(text);
    if (!ends) await cancelled.promise;
  };
  const headers = { "content-type": "application/json" };
  return { status: 200, headers, body: body(), cancel: () => cancelled.resolve() };
}

function connect(request: (server: string, timeoutMs: number) => Promise<HttpClientResponse>) {
  const http: HttpClient = {
    origin: (url) => ({
      request: ({ timeoutMs }) => request(url.slice(-1), timeoutMs ?? Infinity),
      upgrade: () => Promise.reject(new AppError("net.unreachable", "not asked for")),
      close: () => undefined,
    }),
  };
  return createApiClient({ http, clock, config, userAgent: "test/1" });
}

test("an answer that stops half way is asked for at the next server", async () => {
  const client = connect(async (server) => answer(server === "1" ? '{"metadata":' : "{}", server !== "1"));
  const got = client.get(resources.pods, "a/b");
  await clock.advance(attemptTimeoutMs + 1_000);
  expect(await got).toEqual({ ok: true, object: {} });
});

test("the streams of a server that answers nobody are ended", async () => {
  let frozen = false;
  const client = connect(async (server, timeoutMs) => {
    if (server !== "1" || !frozen) return answer(bookmark, false);
    await new Promise<void>((resolve) => void clock.after(timeoutMs, resolve));
    throw new AppError("net.timeout", "no answer", { retryable: true });
  });
  const watch = await client.watch(resources.pods, { revision: 1 });
  if (!watch.ok) throw new Error(watch.status.message);
  let ended = false;
  const reading = (async () => {
    for await (const _ of watch.object.events);
  })()
    .catch(() => undefined)
    .finally(() => (ended = true));
  frozen = true;
  await clock.advance(60_000);
  expect(ended).toBe(false);
  const asked = client.get(resources.pods, "a/b", { timeoutMs: 2 * attemptTimeoutMs });
  void asked.catch(() => undefined);
  await clock.advance(attemptTimeoutMs + 100);
  await reading;
  expect(ended).toBe(true);
});
