// Proves how an HTTP/2 stream ends when its response is complete before its request: without a reset when the request ends soon,
// with PROTOCOL_ERROR when the rest is malformed, and with NO_ERROR when the rest does not come.
import { once } from "node:events";
import { type ClientHttp2Stream, connect, constants } from "node:http2";
import { expect, onTestFinished, test, vi } from "vitest";
import { utf8 } from "@keelson/base";
import { makePki } from "../../test/pki.ts";
import { earlyResponseLingerMs } from "./limits.ts";
import { createNodeHttpServer } from "./server.ts";

const pki = await makePki();

/** A POST that promises five bytes, has sent none, and has received the body of its response. */
async function rejectedPost(): Promise<{ readonly stream: ClientHttp2Stream; readonly closed: Promise<number> }> {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls: pki.server }, (_, response) => {
    response.head(401, {});
    response.end(utf8("Unauthorized"));
    return Promise.resolve();
  });
  const session = connect(`https://${listener.address}`, { ca: pki.server.ca ?? "" });
  onTestFinished(async () => {
    vi.useRealTimers();
    session.destroy();
    await listener.close(0);
  });
  const stream = session.request({ ":method": "POST", ":path": "/", "content-length": "5" });
  stream.on("error", () => undefined);
  const closed = new Promise<number>((resolve) => stream.once("close", () => resolve(stream.rstCode)));
  expect(String(await once(stream, "data"))).toBe("Unauthorized");
  return { stream, closed };
}

test("a request that ends is not reset", async () => {
  const { stream, closed } = await rejectedPost();
  stream.end("12345");
  expect([await closed, stream.aborted]).toEqual([constants.NGHTTP2_NO_ERROR, false]);
});

test("a request with more bytes than it promised is a protocol error", async () => {
  const { stream, closed } = await rejectedPost();
  stream.end("123456");
  expect(await closed).toBe(constants.NGHTTP2_PROTOCOL_ERROR);
});

test("a request that does not end is reset without an error", async () => {
  const { stream, closed } = await rejectedPost();
  vi.advanceTimersByTime(earlyResponseLingerMs);
  expect([await closed, stream.aborted]).toEqual([constants.NGHTTP2_NO_ERROR, true]);
});
