// Proves that an HTTP/2 response to HEAD has no body, whatever the handler writes (RFC 9110 §9.3.2).
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { expect, onTestFinished, test } from "vitest";
import { utf8 } from "@keelson/base";
import { makePki } from "../../test/pki.ts";
import { createNodeHttpServer } from "./server.ts";

const pki = await makePki();

test.each(["/whole", "/streamed"])("HEAD %s ends without data", async (path) => {
  const listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls: pki.server }, (_, response) => {
    response.head(200, {});
    if (path === "/streamed") response.write(utf8("o"));
    response.end(utf8("k"));
    return Promise.resolve();
  });
  const session = connect(`https://${listener.address}`, { ca: pki.server.ca ?? "" });
  onTestFinished(async () => {
    session.destroy();
    await listener.close(0);
  });
  // The client resets a stream on which a body follows HEAD.
  const stream = session.request({ ":method": "HEAD", ":path": path }).resume();
  await once(stream, "close");
  expect(stream.rstCode).toBe(constants.NGHTTP2_NO_ERROR);
});
