// Proves that HTTP probes share a connection, and that its end does not make a process count as not ready.
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { probe } from "./probes.ts";

async function serve(listener: RequestListener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  const seen = { connections: 0 };
  server.on("connection", () => seen.connections++);
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const target = { kind: "http", port: (server.address() as AddressInfo).port, path: "/readyz" } as const;
  return { seen, isReady: (timeoutMs = 30_000) => probe(target, timeoutMs) };
}

test("a kept connection that the server closes is replaced within the same probe", async () => {
  let requests = 0;
  const { seen, isReady } = await serve((request, response) =>
    ++requests === 3 ? request.socket.destroy() : response.end("ok"),
  );
  expect([await isReady(), await isReady(), seen.connections]).toEqual([true, true, 1]);
  expect([await isReady(), seen.connections]).toEqual([true, 2]);
});

test("a server that hangs fails the probe, and is not asked twice", async () => {
  let requests = 0;
  const { seen, isReady } = await serve((_, response) => ++requests === 1 && response.end("ok"));
  expect([await isReady(), await isReady(50), seen.connections]).toEqual([true, false, 1]);
});
