// Proves that only a request whose handler streams its body gets the longer timeout of uploads.
import { once } from "node:events";
import { connect } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { requestTimeoutMs } from "./limits.ts";
import { createNodeHttpServer } from "./server.ts";

test.for([
  ["/streamed", /^HTTP\/1.1 200/],
  ["/buffered", /^$/],
] as const)("a slow request for %s", async ([path, expected]) => {
  const arrived = Promise.withResolvers<void>();
  const options = { address: "127.0.0.1:0", tls: undefined, uploadTimeoutMs: 10 * requestTimeoutMs };
  const listener = await createNodeHttpServer().listen(options, async (request, response) => {
    arrived.resolve();
    await (request.path === "/streamed" ? buffer(request.pieces()) : request.body(2));
    response.head(200, {});
    response.end();
  });
  onTestFinished(() => {
    vi.useRealTimers();
    return listener.close(0);
  });
  const socket = connect(Number(listener.address.split(":")[1]), "127.0.0.1");
  await once(socket, "connect");
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  socket.write(`POST ${path} HTTP/1.1\r\nConnection: close\r\nContent-Length: 2\r\n\r\na`);
  await arrived.promise;
  vi.advanceTimersByTime(requestTimeoutMs);
  socket.write("b");
  expect(await text(socket).catch(() => "")).toMatch(expected);
});
