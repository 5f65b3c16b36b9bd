// Proves that no gRPC backend or client, and no failed TLS handshake, throws outside its own exchange, and that every call
// comes to an end.
import { once } from "node:events";
import { connect, constants, createServer, type Http2Stream, type ServerHttp2Stream } from "node:http2";
import { connect as connectTcp } from "node:net";
import { setImmediate } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { selfSigned, startRelay, startServer } from "../../test/reverse-proxy-fixtures.ts";

const { NGHTTP2_CANCEL, NGHTTP2_INTERNAL_ERROR, NGHTTP2_NO_ERROR, NGHTTP2_REFUSED_STREAM } = constants;

const commonSteps: Readonly<Record<string, (stream: Http2Stream) => unknown>> = {
  data: (stream) => stream.writable && stream.write("x"),
  "too much data": (stream) => stream.writable && stream.write(Buffer.alloc(70_000)),
  end: (stream) => stream.end(),
  cancel: (stream) => stream.close(NGHTTP2_CANCEL),
  leave: (stream) => stream.destroy(),
  wait: () => new Promise((resolve) => void setTimeout(resolve, 2)),
};

const backendSteps: Readonly<Record<string, (stream: ServerHttp2Stream) => unknown>> = {
  ...commonSteps,
  // Node.js 26 aborts if a stream with trailers is cancelled while its own connection is being read. The proxy never does that.
  cancel: (stream) => setImmediate().then(() => stream.close(NGHTTP2_CANCEL)),
  respond: (stream) => stream.respond({ ":status": 200, "set-cookie": ["a", "b"] }),
  "respond with trailers": (stream) => {
    stream.respond({ ":status": 200 }, { waitForTrailers: true });
    stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0", "set-cookie": ["a", "b"] }));
  },
  "only headers": (stream) => stream.respond({ ":status": 200, "grpc-status": "5" }, { endStream: true }),
  "no content": (stream) => stream.respond({ ":status": 204 }),
  "wrong length": (stream) => stream.respond({ ":status": 200, "content-length": "5" }),
  interim: (stream) => stream.additionalHeaders({ ":status": 103 }),
  push: (stream) => stream.pushStream({ ":path": "/" }, (_, pushed) => pushed?.on("error", () => undefined).end()),
  "early close": (stream) => stream.close(NGHTTP2_NO_ERROR),
  refuse: (stream) => stream.close(NGHTTP2_REFUSED_STREAM),
  "go away": (stream) => stream.session?.goaway(NGHTTP2_INTERNAL_ERROR),
  "hang up": (stream) => stream.session?.destroy(),
};

/** A step that the stream's state does not allow is skipped. */
async function perform<T extends Http2Stream>(
  stream: T,
  steps: readonly (((stream: T) => unknown) | undefined)[],
): Promise<void> {
  stream.on("error", () => undefined).resume();
  for (const step of [...steps, commonSteps["end"]])
    await Promise.resolve(stream)
      .then(step)
      .catch(() => undefined);
}

test("odd gRPC peers cost only their own call", { timeout: 120_000 }, async () => {
  let script: readonly string[] = [];
  const backend = createServer().on("sessionError", () => undefined);
  backend.on(
    "stream",
    (stream: ServerHttp2Stream) =>
      void perform(
        stream,
        script.map((name) => backendSteps[name]),
      ),
  );
  const certificate = await selfSigned("a");
  const { listener, open } = await startRelay(await startServer(backend), () => certificate, {
    protocol: "grpc",
    answerTimeoutMs: 100,
  });
  const session = connect(`https://${listener.address}`, { rejectUnauthorized: false });
  onTestFinished(() => session.destroy());
  const stepsOf = (steps: object): fc.Arbitrary<string[]> =>
    fc.array(fc.constantFrom(...Object.keys(steps)), { maxLength: 4 });
  const methods = fc.constantFrom("POST", "POST", "GET", "HEAD");
  await fc.assert(
    fc.property(
      methods,
      stepsOf(commonSteps),
      stepsOf(backendSteps),
      fc.uint8Array(),
      async (method, client, server, noise) => {
        script = server;
        connectTcp(Number(listener.address.split(":")[1]), "127.0.0.1")
          .on("error", () => undefined)
          .resume()
          .end(noise);
        const stream = session.request({ ":method": method, ":path": "/a/b" }, { endStream: false });
        const closed = new Promise((resolve) => stream.once("close", resolve));
        await perform(
          stream,
          client.map((name) => commonSteps[name]),
        );
        await closed;
      },
    ),
    { numRuns: 150, seed: 1, endOnFailure: true },
  );
  await expect.poll(open, { timeout: 20_000 }).toBe(0);
  script = ["only headers"];
  const call = (): Promise<unknown[]> =>
    once(session.request({ ":method": "POST", ":path": "/a/b" }).end(), "response");
  await expect.poll(async () => (await call())[0], { timeout: 20_000 }).toMatchObject({ "grpc-status": "5" });
});
