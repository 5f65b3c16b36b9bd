// Proves that no response of a backend and no request of a client throws outside its own exchange, which would end the
// process (and fails this file as an unhandled error), and that every exchange comes to an end.
import { once } from "node:events";
import { connect as connectHttp2, type IncomingHttpHeaders, type OutgoingHttpHeaders } from "node:http2";
import { connect, createServer } from "node:net";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { selfSigned, startRelay, startServer } from "../../test/reverse-proxy-fixtures.ts";

const statuses = [
  "200 OK",
  "200",
  "200 \u007f",
  "000 ",
  "099 x",
  "101 Go",
  "204 x",
  "205 x",
  "304 x",
  "600 x",
  "999 x",
];
const responseHeaders = [
  "Date: a\r\nDate: b",
  "Content-Type: a\r\nContent-Type: b",
  "X-Content-Type-Options: a\r\nX-Content-Type-Options: b",
  "Content-Length: 2",
  "Content-Length: 99",
  "Transfer-Encoding: chunked",
  "Connection: Upgrade\r\nUpgrade: websocket",
  "Connection: content-length",
  "HTTP2-Settings: a",
  "Trailer: a",
  "__proto__: a",
  "A: \u00ff",
  "A: \u0001",
  "A:",
];
const oddResponse = fc
  .tuple(
    fc.constantFrom("", "", "HTTP/1.1 103 Early Hints\r\n\r\n"),
    fc.constantFrom(...statuses),
    fc.subarray(responseHeaders, { maxLength: 3 }),
    fc.constantFrom("", "ok", "2\r\nok\r\n0\r\nA: b\r\n\r\n", "zz\r\n"),
  )
  .map(([interim, status, headers, body]) => [`${interim}HTTP/1.1 ${status}`, ...headers, "", body].join("\r\n"));

const oddHttp1Request = fc
  .tuple(
    fc.constantFrom("GET /", "HEAD /", "POST /", "OPTIONS *", "GET /\u00ff", "CONNECT a:1"),
    fc.constantFrom("1.1", "1.0"),
    fc.subarray(["Connection: Upgrade\r\nUpgrade: websocket", "Expect: 100-continue", "Trailer: a", "Host: b"]),
    fc.constantFrom("\r\n", "Content-Length: 2\r\n\r\nok", "Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n"),
  )
  .map(([start, version, headers, rest]) => [`${start} HTTP/${version}`, "Host: a", ...headers, rest].join("\r\n"));

const oddHttp2Request = fc.record({
  ":method": fc.constantFrom("GET", "HEAD", "POST", "odd"),
  ":path": fc.constantFrom("/", "/\u00ff"),
  cookie: fc.subarray(["a=1", "b=2"]),
});

/** Against rapid resets, the server ends a connection on which 1,000 streams were reset in a burst. */
const resetsPerSession = 400;

type Rig = {
  /** What the backend answers, and what it last received. */
  readonly backend: { response: string; received: string };
  readonly http1: (requests: string, isImpatient?: boolean) => Promise<void>;
  readonly http2: (headers: OutgoingHttpHeaders, isImpatient?: boolean) => Promise<IncomingHttpHeaders>;
  readonly open: () => number;
};

async function startRig(): Promise<Rig> {
  const backend = { response: "", received: "" };
  const address = await startServer(
    createServer((socket) => {
      socket.on("error", () => undefined).on("data", (bytes) => (backend.received += bytes.toString()));
      socket.once("data", () => void socket.end(backend.response, "latin1"));
    }),
  );
  const certificate = await selfSigned("a");
  const [plain, secure] = [await startRelay(address), await startRelay(address, () => certificate)];
  const openSession = () => connectHttp2(`https://${secure.listener.address}`, { rejectUnauthorized: false });
  let session = openSession();
  let resets = 0;
  onTestFinished(() => session.destroy());
  return {
    backend,
    open: () => plain.open() + secure.open(),
    http1: async (requests, isImpatient = false) => {
      const socket = connect(Number(plain.listener.address.split(":")[1]), "127.0.0.1").on("error", () => undefined);
      await once(socket, "connect");
      socket.write(requests, "latin1");
      if (!isImpatient) await new Promise((resolve) => void socket.once("data", resolve).once("close", resolve));
      socket.resetAndDestroy();
    },
    http2: (headers, isImpatient = false) =>
      new Promise((resolve) => {
        if (isImpatient && ++resets % resetsPerSession === 0) {
          session.close();
          session = openSession();
        }
        let answer: IncomingHttpHeaders = {};
        const stream = session.request(headers).on("error", () => undefined);
        stream.on("response", (received) => (answer = received)).on("close", () => resolve(answer));
        stream.resume().end();
        if (isImpatient) setImmediate(() => stream.close());
      }),
  };
}

test("odd responses and requests cost only their own exchange", { timeout: 60_000 }, async () => {
  const { backend, http1, http2, open } = await startRig();
  const pipelined = fc.array(oddHttp1Request, { minLength: 1, maxLength: 2 });
  await fc.assert(
    fc.property(oddResponse, pipelined, oddHttp2Request, fc.boolean(), async (response, raw, headers, leaves) => {
      backend.response = response;
      await Promise.all([http1(raw.join(""), leaves), http2(headers, leaves)]);
    }),
    { numRuns: 300, seed: 1, endOnFailure: true },
  );
  await expect.poll(open, { timeout: 10_000 }).toBe(0);
  backend.response = "HTTP/1.1 200 OK\r\n\r\n";
  expect(await http2({})).toMatchObject({ ":status": 200 });
});

test.each([
  ["HTTP/1.1 200 OK\r\nDate: a\r\nDate: b\r\nVary: a\r\nVary: b\r\n\r\n", { ":status": 200, date: "a", vary: "a, b" }],
  ["HTTP/1.1 200 OK\r\nContent-Type: text/plain\n\nok", { ":status": 200, "content-type": "text/plain" }],
  ["HTTP/1.1 999 Denied\r\n\r\n", { ":status": 502 }],
  ["HTTP/1.1 101 Go\r\nConnection: Upgrade\r\nUpgrade: a\r\n\r\n", { ":status": 502 }],
])("an HTTP/2 client gets %j as %j", async (response, expected) => {
  const { backend, http2 } = await startRig();
  backend.response = response;
  expect(await http2({})).toMatchObject(expected);
});

test("the backend gets one Cookie line, and a length that no Connection header can remove", async () => {
  const { backend, http1, http2 } = await startRig();
  backend.response = "HTTP/1.1 200 OK\r\n\r\n";
  await http2({ cookie: ["a=1", "b=2", "c=3"] });
  expect(backend.received.match(/^cookie: .*/gim)).toEqual(["cookie: a=1; b=2; c=3"]);
  await http1("GET / HTTP/1.1\r\nHost: a\r\nConnection: content-length\r\nContent-Length: 2\r\n\r\nok");
  expect(backend.received).toContain("Content-Length: 2");
});
