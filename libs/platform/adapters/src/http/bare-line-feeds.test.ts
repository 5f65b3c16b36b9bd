// Proves that response heads may end their lines in LF alone, however they are split, and that bodies stay as they are.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { acceptBareLineFeeds } from "./bare-line-feeds.ts";
import { createNodeHttpClient } from "./client.ts";

test("each line of the heads gets its CR, and nothing after them changes", async () => {
  const interim = fc.array(fc.constantFrom("100 Continue", "103 Early Hints"), { maxLength: 2 });
  const final = fc.constantFrom("200 OK", "101 Switching Protocols", "404");
  const body = fc.string({ unit: fc.constantFrom("\n", "\r", "a") });
  const endings = fc.iterator(fc.constantFrom("\n", "\r\n"), { minLength: Infinity });
  const sizes = fc.iterator(fc.integer({ min: 1, max: 30 }), { minLength: Infinity });
  const property = fc.property(interim, final, body, endings, sizes, (first, last, rest, ending, size) => {
    const lines = [...first, last].flatMap((status) => [`HTTP/1.1 ${status}`, "A: b", ""]);
    let unsent = Buffer.from(lines.map((line) => `${line}${String(ending.next().value)}`).join("") + rest);
    const socket = new Readable({ read: () => undefined });
    acceptBareLineFeeds(socket);
    while (unsent.length > 0) {
      const length = Number(size.next().value);
      socket.push(unsent.subarray(0, length));
      unsent = unsent.subarray(length);
    }
    socket.push(null);
    let received = "";
    for (let chunk: unknown = socket.read(); chunk instanceof Buffer; chunk = socket.read())
      received += chunk.toString();
    expect(received).toBe(`${lines.join("\r\n")}\r\n${rest}`);
  });
  await fc.assert(property, { numRuns: 300, seed: 1 });
});

test("the client accepts such responses on one connection, but no ambiguous length", async () => {
  const good = "HTTP/1.1 200 OK\r\nContent-Length: 3\n\na\nb";
  const responses = [good, good, "HTTP/1.1 200 OK\nContent-Length: 5\nTransfer-Encoding: chunked\n\n0\r\n\r\n"];
  const server = createServer((socket) => {
    socket.on("error", () => undefined).on("data", () => void socket.write(responses.shift() ?? ""));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const origin = createNodeHttpClient().origin(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, undefined);
  onTestFinished(() => {
    origin.close();
    server.close();
  });
  const get = async (): Promise<string> =>
    text((await origin.request({ method: "GET", target: "/", headers: {} })).body);
  expect([await get(), await get()]).toEqual(["a\nb", "a\nb"]);
  await expect(get()).rejects.toThrow(/Parse Error/);
});
