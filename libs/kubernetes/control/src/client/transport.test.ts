// Tests that untyped requests fail over between servers, and that a write which may have been applied is not repeated.
import { AppError, utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { linesOf } from "./lines.ts";
import { ApiTransport } from "./transport.ts";

async function* chunks(...pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces;
}

/** `faults` has the error code of each server that fails. The others respond with their address. */
function connect(status = 200) {
  const faults = new Map<string, string>();
  const sent: string[] = [];
  const http: HttpClient = {
    origin: (url) => ({
      request: async ({ method, target }) => {
        sent.push(`${method} ${url}${target}`);
        const code = faults.get(url);
        if (code !== undefined) throw new AppError(code, `${url} failed`, { retryable: true });
        return { status, headers: {}, body: chunks(utf8(url)), cancel: () => undefined };
      },
      upgrade: () => expect.unreachable(),
      close: () => undefined,
    }),
  };
  const none = { ca: undefined, certificate: undefined, key: undefined, token: undefined, namespace: undefined };
  const clock = createVirtualClock(() => Promise.resolve());
  const api = new ApiTransport({ ...none, servers: ["a", "b"] }, { http, clock, headers: {}, timeoutMs: 70_000 });
  return { api, faults, sent };
}

test("a server that hangs from the start gets no write", async () => {
  const { api, faults, sent } = connect();
  faults.set("a", "net.timeout");
  await api.call("POST", "/x", {});
  await api.call("GET", "/y");
  expect(sent).toEqual(["GET a/version", "GET b/version", "POST b/x", "GET b/y"]);
});

test.each([
  ["GET", "net.timeout", "b"],
  ["GET", "net.disconnected", "b"],
  ["POST", "net.unreachable", "b"],
  ["POST", "net.timeout", "a failed"],
  ["PUT", "net.disconnected", "a failed"],
  ["PATCH", "net.disconnected", "a failed"],
  ["DELETE", "net.disconnected", "a failed"],
])("%s after %s ends with: %s", async (method, code, outcome) => {
  const { api, faults, sent } = connect();
  await api.call("GET", "/first");
  faults.set("a", code);
  expect((await api.call(method, "/x").catch((error: Error) => error)).message).toBe(outcome);
  expect(sent.includes(`${method} b/x`)).toBe(outcome === "b");
  expect(await api.call(method, "/next")).toEqual({ message: "b" });
});

test("it fails when each server has been tried once", async () => {
  const { api, faults, sent } = connect();
  faults.set("a", "net.unreachable").set("b", "net.unreachable");
  await expect(api.call("GET", "/x")).rejects.toMatchObject({ code: "net.unreachable" });
  expect(sent.filter((request) => request.endsWith("/x"))).toHaveLength(2);
});

test.each([403, 429, 503])("status %i is an error, and no reason to ask another server", async (status) => {
  await expect(connect(status).api.stream("/x")).rejects.toMatchObject({
    status,
    message: "a",
    retryable: status > 403,
  });
});

test("lines are the same wherever the chunks end", async () => {
  const bytes = utf8("ä\u2028b\n\nlast");
  for (let at = 0; at <= bytes.length; at++) {
    const lines = await Array.fromAsync(linesOf(chunks(bytes.subarray(0, at), bytes.subarray(at))));
    expect(lines).toEqual(["ä\u2028b", "", "last"]);
  }
});
