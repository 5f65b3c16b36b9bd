// Generates what an odd but possible HTTP server sends, and plays it on a socket.
import type { Socket } from "node:net";
import * as fc from "fast-check";

export type Answer = {
  /** Latin-1, one write each. */
  readonly pieces: readonly string[];
  readonly then: "end" | "reset" | "wait";
};

const bytes = fc.uint8Array({ maxLength: 60 }).map((array) => Buffer.from(array).toString("latin1"));
const status = fc.constantFrom(
  "200 OK",
  "200",
  "204 X",
  "302 Found",
  "302 Found",
  "307 X",
  "101 X",
  "101 X",
  "100 X",
  "500 é",
  "999 X",
  "000 X",
  "20 X",
);
const location = fc.oneof(
  fc.constantFrom(
    "/",
    "..",
    "?",
    "#",
    "//",
    "http://",
    "ftp://127.0.0.1/",
    "http://127.0.0.1:99999/",
    "http://127.0.0.1:/",
    "https://127.0.0.1:0",
    "http://[/",
    "/%",
    "/é ü",
  ),
  bytes,
);
const header = fc.oneof(
  location.map((value) => `Location: ${value}`),
  fc.constantFrom(
    "Content-Length: 0",
    "Content-Length: 5",
    "Content-Length: -1",
    "Transfer-Encoding: chunked",
    "Content-Encoding: gzip",
  ),
  fc.constantFrom(
    "Connection: Upgrade\r\nUpgrade: SPDY/3.1",
    "Date: a\r\nDate: b",
    "__proto__: x",
    " folded",
    "no colon",
    "X: \x01",
    `X: ${"x".repeat(70_000)}`,
  ),
);
const body = fc.oneof(
  bytes,
  fc.constantFrom("", "hello", "5\r\nhello\r\n0\r\n\r\n", "ffffffffffffffffff\r\n", "x".repeat(200_000)),
);
const http1 = fc
  .tuple(
    fc.constantFrom("HTTP/1.1", "HTTP/1.1", "HTTP/1.0", "HTTP/2"),
    status,
    fc.array(header, { maxLength: 3 }),
    fc.constantFrom("\r\n", "\n"),
    body,
  )
  .map(([version, code, headers, newline, rest]) => [`${version} ${code}`, ...headers, "", rest].join(newline));
/** An empty SETTINGS frame, then a frame of any type. */
const http2 = fc.tuple(fc.nat(10), fc.nat(255), fc.nat(1), bytes).map(([type, flags, stream, payload]) => {
  return `\0\0\0\x04\0\0\0\0\0${String.fromCharCode(0, 0, payload.length, type, flags, 0, 0, 0, stream)}${payload}`;
});

export const oddAnswer: fc.Arbitrary<Answer> = fc
  .tuple(
    fc.oneof({ arbitrary: http1, weight: 6 }, { arbitrary: http2, weight: 1 }, { arbitrary: bytes, weight: 1 }),
    fc.nat(120),
    fc.nat(4),
    fc.constantFrom("end", "reset", "wait" as const),
  )
  .map(([text, cut, dice, then]) => ({ pieces: [text.slice(0, cut), dice === 0 ? "" : text.slice(cut)], then }));

/** Answers once the peer has sent something. */
export function play(socket: Socket, { pieces, then }: Answer): void {
  socket.on("error", () => socket.destroy());
  socket.once("data", () => {
    for (const piece of pieces) socket.write(piece, "latin1");
    if (then === "end") socket.end();
    else if (then === "reset") setImmediate(() => socket.destroyed || socket.resetAndDestroy());
  });
}
