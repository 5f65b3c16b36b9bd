// Proves that the user's URL is called on new connections, that only 2xx counts, and that its query is never shown.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { UrlCaller } from "./url-caller.ts";

test("failures beyond the allowed number are reported", async () => {
  const statuses = [302, 200, 503, 200, 500];
  let connections = 0;
  const server = createServer((_, response) => response.writeHead(statuses.shift() ?? 200, { location: "/" }).end());
  server.on("connection", () => connections++);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const caller = new UrlCaller(`${url}?token=secret`, 1);

  await expect(caller.requireWorking()).rejects.toThrow(`${url} fails without a fault: status 302`);
  caller.start();
  await expect.poll(() => caller.failure(), { timeout: 30_000 }).toBeDefined();
  await caller.stop();
  expect(caller.failure()).toBe(`2 of ${caller.counts.calls} calls of ${url} failed, the first with: status 503`);
  expect(connections).toBeGreaterThan(caller.counts.calls);
});

test.for(["", "shop", "ftp://127.0.0.1/", "http://ada:secret@127.0.0.1/"])("%j is rejected", (url) => {
  expect(() => new UrlCaller(url, 0)).toThrow("--url must be");
});
