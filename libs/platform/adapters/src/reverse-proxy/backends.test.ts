// Proves that the proxy reaches backends over TLS, over HTTP/2 and by name, and applies header edits and timeouts.
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import {
  connect,
  createServer as createHttp2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import { createServer as createHttpsServer } from "node:https";
import { text as readAll } from "node:stream/consumers";
import type { TLSSocket } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { selfSigned, startRelay, startServer } from "../../test/reverse-proxy-fixtures.ts";
import { certificateNames } from "./server-certificates.ts";

test("an HTTPS backend gets the rewritten target", async () => {
  const { certificate: cert, key } = await selfSigned("pod");
  const address = await startServer(createHttpsServer({ cert, key }, ({ url }, response) => response.end(url)));
  const { listener } = await startRelay(address, undefined, { protocol: "https", target: "/new?a" });
  expect(await (await fetch(`http://${listener.address}/old`)).text()).toBe("/new?a");
});

test("a name is used only if it resolves to an allowed address", async () => {
  const address = await startServer(createHttpServer((_, response) => response.end()));
  const statusWith = async (isAllowed: boolean): Promise<number> => {
    const mayResolveTo = (ip: string): boolean => isAllowed && ip === "127.0.0.1";
    const { listener } = await startRelay(address.replace("127.0.0.1", "localhost"), undefined, { mayResolveTo });
    return (await fetch(`http://${listener.address}/`)).status;
  };
  expect([await statusWith(true), await statusWith(false)]).toEqual([200, 502]);
});

test("a gRPC call streams in both directions and ends with its status", async () => {
  const server = createHttp2Server().on("stream", (stream: ServerHttp2Stream, { ":path": path, te }) => {
    stream.on("error", () => undefined);
    if (path === "/missing") return stream.respond({ "grpc-status": "12" }, { endStream: true });
    if (path === "/crash") return stream.session?.destroy();
    stream.respond({ "seen-te": te }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" })).pipe(stream);
  });
  const certificate = await selfSigned("a");
  const { listener, open } = await startRelay(await startServer(server), () => certificate, { protocol: "grpc" });
  const session = connect(`https://${listener.address}`, { rejectUnauthorized: false });
  onTestFinished(() => session.destroy());

  const echo = session.request({ ":method": "POST", ":path": "/echo" });
  const trailers = once(echo, "trailers") as Promise<[IncomingHttpHeaders]>;
  expect((await once(echo, "response"))[0]).toMatchObject({ ":status": 200, "seen-te": "trailers" });
  echo.write("one");
  expect(String((await once(echo, "data"))[0])).toBe("one");
  echo.end();
  expect((await trailers)[0]["grpc-status"]).toBe("0");

  const [headers, flags] = await once(session.request({ ":method": "POST", ":path": "/missing" }).end(), "response");
  expect([headers["grpc-status"], flags & 1]).toEqual(["12", 1]);
  const crashed = session.request({ ":method": "POST", ":path": "/crash" }).end();
  expect((await once(crashed, "response"))[0]).toMatchObject({ ":status": 502 });

  const cancelled = session.request({ ":method": "POST", ":path": "/echo" });
  await once(cancelled, "response");
  cancelled.destroy();
  await expect.poll(open).toBe(0);
});

test.each(["http", "h2c"] as const)(
  "an %s backend serves HTTP/1.1 and h2c clients, with edited headers",
  async (protocol) => {
    const server = (protocol === "http" ? createHttpServer() : createHttp2Server()) as ReturnType<
      typeof createHttpServer
    >;
    server.on("request", (request, response) => {
      const { "x-set": set, "x-add": add, x_gone: gone } = request.headers;
      response.setHeader("x-secret", "1");
      void readAll(request).then((body) => response.end([body, set, add, gone].join("|")));
    });
    const { listener, open } = await startRelay(await startServer(server), undefined, {
      protocol,
      requestEdits: [
        { action: "set", name: "X-Set", value: "new" },
        { action: "add", name: "X-Add", value: "new" },
        { action: "remove", name: "X-Gone" },
      ],
      responseEdits: [{ action: "remove", name: "X-Secret" }],
    });
    const headers = { "x-set": "old", "x-add": "old", x_gone: "old" };
    const answer = await fetch(`http://${listener.address}/`, { method: "POST", headers, body: "one" });
    expect([await answer.text(), answer.headers.has("x-secret")]).toEqual(["one|new|old, new|", false]);

    const session = connect(`http://${listener.address}`);
    onTestFinished(() => session.destroy());
    const stream = session.request({ ":method": "POST", ":path": "/", ...headers }).end("two");
    expect((await once(stream, "response"))[0]).not.toHaveProperty("x-secret");
    expect(await readAll(stream)).toBe("two|new|old, new|");
    await expect.poll(open).toBe(0);
  },
);

test.each(["http", "h2c"] as const)(
  "a timeout ends an exchange with an %s backend, also in mid-response",
  async (protocol) => {
    const server = (protocol === "http" ? createHttpServer() : createHttp2Server()) as ReturnType<
      typeof createHttpServer
    >;
    server.on("request", ({ url }, response) => url === "/begun" && response.write("part"));
    const { listener, told, open } = await startRelay(await startServer(server), undefined, {
      protocol,
      timeoutMs: 100,
    });
    await fetch(`http://${listener.address}/silent`);
    expect(told).toEqual([{ kind: "failed", reason: "silent" }]);
    // On a slow machine, this one times out before it has begun.
    const whole = fetch(`http://${listener.address}/begun`).then((answer) => answer.text());
    expect(await whole.catch(() => "failed")).toBe("failed");
    await expect.poll(open).toBe(0);
  },
);

test("a client without a server name gets the current default certificate", async () => {
  let current = await selfSigned("old");
  const { listener } = await startRelay("127.0.0.1:1", () => current);
  const served = async (): Promise<unknown> => {
    const session = connect(`https://${listener.address}`, { rejectUnauthorized: false });
    const [, socket] = (await once(session, "connect")) as [unknown, TLSSocket];
    const name = socket.getPeerCertificate().subject.CN;
    session.destroy();
    return name;
  };
  expect(await served()).toBe("old");
  const { key } = current;
  current = await selfSigned("new");
  expect(await served()).toBe("new");
  expect([certificateNames(current), certificateNames({ ...current, key })]).toEqual([[], undefined]);
});
