// Proves that gRPC calls share their connections to a backend, and that no call suffers from that.
import { once } from "node:events";
import { connect, constants, createSecureServer, type ServerHttp2Stream, type Settings } from "node:http2";
import { text as readAll } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { selfSigned, startRelay, startServer } from "../../test/reverse-proxy-fixtures.ts";

function echo(stream: ServerHttp2Stream): void {
  stream.respond();
  stream.pipe(stream);
}

/** `serve` also gets the number of the request, from 1. */
async function start(serve: (stream: ServerHttp2Stream, number: number) => unknown, settings: Settings = {}) {
  const { certificate: cert, key } = await selfSigned("pod");
  const seen = { connections: 0, requests: 0 };
  const server = createSecureServer({ cert, key, settings });
  server.on("session", () => seen.connections++);
  server.on(
    "stream",
    (stream: ServerHttp2Stream) =>
      void serve(
        stream.on("error", () => undefined),
        ++seen.requests,
      ),
  );
  const to = { protocol: "grpcs", bodyBytesMax: Infinity } as const;
  const { listener } = await startRelay(await startServer(server), undefined, to);
  const session = connect(`http://${listener.address}`);
  onTestFinished(() => session.destroy());
  const call = (signal?: AbortSignal) => session.request({ ":method": "POST" }, signal && { signal });
  return { seen, session, call };
}

test("calls share one connection, at once and in turn", async () => {
  const { call, seen } = await start(echo);
  const bodies = Array.from({ length: 50 }, (_, index) => `call ${index}`);
  expect(await Promise.all(bodies.map((body) => readAll(call().end(body))))).toEqual(bodies);
  expect(await readAll(call().end("later"))).toBe("later");
  expect(seen.connections).toBe(1);
});

test("streams above the server's limit do not wait for the others", async () => {
  const { call, seen } = await start(echo, { maxConcurrentStreams: 2 });
  await Promise.all(Array.from({ length: 5 }, () => once(call(), "response")));
  expect(seen.requests).toBe(5);
});

test("a client that does not read holds up no other", async () => {
  const { call } = await start((stream, number) => (number === 1 ? stream.end(Buffer.alloc(2e6)) : echo(stream)));
  await once(call().end(), "response");
  expect(await readAll(call().end("x".repeat(300_000)))).toHaveLength(300_000);
});

test("a cancelled call is cancelled at the backend, and its neighbour goes on", async () => {
  const streams: ServerHttp2Stream[] = [];
  const { call } = await start((stream, number) => (number === 1 ? streams.push(stream) : echo(stream)));
  const cancelling = new AbortController();
  call(cancelling.signal).on("error", () => undefined);
  const neighbour = call();
  await once(neighbour, "response");
  cancelling.abort();
  await expect.poll(() => streams[0]?.rstCode, { timeout: 10_000 }).toBe(constants.NGHTTP2_CANCEL);
  expect(await readAll(neighbour.end("still here"))).toBe("still here");
});

test.each([
  ["REFUSED_STREAM", (stream: ServerHttp2Stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM)],
  ["GOAWAY", (stream: ServerHttp2Stream) => stream.session?.goaway(constants.NGHTTP2_NO_ERROR, 1)],
])("a call that meets %s is sent again, with its body", async (_, refuse) => {
  const { call } = await start((stream, number) =>
    number === 2 ? stream.once("data", () => refuse(stream)) : echo(stream),
  );
  for (const body of ["one", "two"]) expect(await readAll(call().end(body))).toBe(body);
});

test("after a lost connection a GET may go elsewhere, and a call may not", async () => {
  const { call, seen, session } = await start((stream) => stream.session?.destroy());
  expect(await readAll(call().end("once"))).toBe("failed");
  expect(await readAll(session.request({ ":method": "GET" }))).toBe("unreached");
  expect(seen.requests).toBe(2);
});
