// Proves that the proxy reaches backends over TLS, over gRPC and by name.
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { connect, createServer as createHttp2Server, type IncomingHttpHeaders } from "node:http2";
import { createServer as createHttpsServer } from "node:https";
import { expect, onTestFinished, test } from "vitest";
import { selfSigned, startRelay, startServer } from "../../test/relay-fixtures.ts";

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
  const server = createHttp2Server().on("stream", (stream, { ":path": path, te }) => {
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
