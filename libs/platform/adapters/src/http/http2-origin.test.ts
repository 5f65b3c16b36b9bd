// Proves what requests over HTTP/2 add to those over HTTP/1.1: any number at once, another server version, bodies that hold
// the server back, and connections that end while they are used.
import { once } from "node:events";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { text, utf8 } from "@keelson/base";
import type { HttpHandler, HttpListener, HttpOrigin } from "@keelson/ports";
import { afterEach, expect, it } from "vitest";
import { makePki } from "../../test/pki.ts";
import { createNodeHttpClient } from "./client.ts";
import { streamsPerSessionMax } from "./limits.ts";
import { createNodeHttpServer } from "./server.ts";

const pki = await makePki();
const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

async function serve(handler: HttpHandler): Promise<{ readonly listener: HttpListener; readonly origin: HttpOrigin }> {
  const listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls: pki.server }, handler);
  ends.push(() => listener.close(100));
  return { listener, origin: open(`https://${listener.address}`) };
}

function open(url: string): HttpOrigin {
  const origin = createNodeHttpClient({ http2: true }).origin(url, pki.client);
  ends.push(() => origin.close());
  return origin;
}

async function bodyOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  let whole = "";
  for await (const piece of body) whole += text(piece);
  return whole;
}

it("more streams than a connection takes do not keep a request waiting", async () => {
  const { origin } = await serve(async ({ path }, response) => {
    response.head(200, {}, { flush: true });
    if (path === "/ask") response.end(utf8("answer"));
  });
  const watches = await Promise.all(
    Array.from({ length: streamsPerSessionMax + 20 }, () => origin.request({ method: "GET", target: "/watch" })),
  );
  const answer = await origin.request({ method: "GET", target: "/ask", timeoutMs: 5_000 });
  expect(await bodyOf(answer.body)).toBe("answer");
  for (const watch of watches) watch.cancel();
});

it("a server without HTTP/2 is asked by HTTP/1.1", async () => {
  const server = createHttpsServer({ cert: pki.server.certificate, key: pki.server.key }, (request, response) => {
    response.end(`${request.method} by ${request.httpVersion}`);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  ends.push(() => server.close());
  const origin = open(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
  for (const method of ["GET", "DELETE"]) {
    const { body } = await origin.request({ method, target: "/" });
    expect(await bodyOf(body)).toBe(`${method} by 1.1`);
  }
});

it("a reader that takes its time gets everything, and holds back the server", async () => {
  const size = 20_000_000;
  let sent = 0;
  const { origin } = await serve(async (_request, response) => {
    response.head(200, {});
    for (; sent < size; sent += 10_000) if (!response.write(new Uint8Array(10_000))) await response.drained();
    response.end();
  });
  const { body } = await origin.request({ method: "GET", target: "/" });
  await new Promise((resolve) => setTimeout(resolve, 200));
  expect(sent).toBeLessThan(size);
  let received = 0;
  for await (const piece of body) received += piece.length;
  expect(received).toBe(size);
});

it("requests go on over a new connection when the server drains the old one", async () => {
  const held = Promise.withResolvers<void>();
  const { listener, origin } = await serve(async ({ path }, response) => {
    if (path === "/slow") await held.promise;
    response.head(200, {});
    response.end(utf8(path));
  });
  const slow = origin.request({ method: "GET", target: "/slow" });
  await bodyOf((await origin.request({ method: "GET", target: "/fast" })).body);
  const closed = listener.close(5_000);
  await new Promise((resolve) => setTimeout(resolve, 50));
  held.resolve();
  expect(await bodyOf((await slow).body)).toBe("/slow");
  await closed;
  await expect(origin.request({ method: "GET", target: "/" })).rejects.toMatchObject({ code: "net.unreachable" });
  const next = await createNodeHttpServer().listen(
    { address: listener.address, tls: pki.server },
    async (_request, response) => {
      response.head(200, {});
      response.end(utf8("next"));
    },
  );
  ends.push(() => next.close(100));
  expect(await bodyOf((await origin.request({ method: "GET", target: "/" })).body)).toBe("next");
});

it("a connection that says nothing any more is left, and its streams are told", async () => {
  const { listener } = await serve(async ({ path }, response) => {
    response.head(200, {}, { flush: true });
    if (path !== "/watch") response.end(utf8(path));
  });
  const sockets: Socket[] = [];
  const between = createServer((socket) => {
    const [host = "", port = ""] = listener.address.split(":");
    const onward = new (socket.constructor as typeof Socket)().connect(Number(port), host);
    for (const end of [socket, onward]) end.on("error", () => undefined);
    socket.pipe(onward).pipe(socket);
    sockets.push(socket, onward);
  });
  between.listen(0, "127.0.0.1");
  await once(between, "listening");
  ends.push(() => between.close());
  ends.push(() => sockets.forEach((socket) => socket.destroy()));
  const origin = open(`https://127.0.0.1:${(between.address() as AddressInfo).port}`);
  const watch = await origin.request({ method: "GET", target: "/watch" });
  for (const socket of sockets) socket.unpipe().pause();
  await expect(origin.request({ method: "GET", target: "/1", timeoutMs: 100 })).rejects.toMatchObject({
    code: "net.timeout",
  });
  expect(await bodyOf((await origin.request({ method: "GET", target: "/2", timeoutMs: 5_000 })).body)).toBe("/2");
  for (const socket of sockets.slice(0, 2)) socket.destroy();
  await expect(bodyOf(watch.body)).rejects.toMatchObject({ code: "net.disconnected" });
});
