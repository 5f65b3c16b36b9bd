// What passes between a client and a backend: headers, bodies, streams, and messages that are odd or broken.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { WebSocket, WebSocketServer } from "ws";
import type { Context, Scenario } from "../../scenario.ts";
import { briefOf, hostOf, IngressClient, routeTo, statusesOf, synced } from "./support/ingress.ts";
import { bodyOf, hostAddress, listen, serveBytes, serveHttp, serveName } from "./support/servers.ts";
import { distinct, each } from "./support/settle.ts";

/** Responds with the request's header lines whose names match. */
function serveHeaders(t: Context, names: RegExp): Promise<number> {
  return serveHttp(t, ({ rawHeaders }, response) => {
    const lines = rawHeaders.flatMap((name, at) =>
      at % 2 === 0 && names.test(name) ? `${name.toLowerCase()}: ${rawHeaders[at + 1]}` : [],
    );
    response.end(JSON.stringify(lines.sort()).replaceAll(`${hostAddress(t)}"`, 'CLIENT"'));
  });
}

function serveDigest(t: Context): Promise<number> {
  return serveHttp(t, (request, response) => {
    const digest = (body: Buffer): string =>
      `${request.method} ${body.length} ${createHash("sha256").update(body).digest("hex").slice(0, 8)}`;
    bodyOf(request).then(
      (body) => response.end(digest(body)),
      () => undefined,
    );
  });
}

const close = "Connection: close\r\n";
const get = (lines: string, target = "/"): string => `GET ${target} HTTP/1.1\r\nHost: HOST\r\n${lines}${close}\r\n`;
const post = (lines: string, body: string): string => `POST / HTTP/1.1\r\nHost: HOST\r\n${lines}${close}\r\n${body}`;
const ok = (lines: string): string => `HTTP/1.1 200 OK\r\n${lines}Content-Length: 2\r\n${close}\r\nok`;

function rawRequests(name: string, requests: Readonly<Record<string, string>>): Scenario {
  return {
    name: `ingress requests: ${name}`,
    run: async (t) => {
      const client = await routeTo(t, [await serveDigest(t)]);
      for (const [key, text] of Object.entries(requests)) t.observe(key, statusesOf(await client.raw(text)));
    },
  };
}

function rawResponses(name: string, responses: Readonly<Record<string, string>>): Scenario {
  return {
    name: `ingress responses: ${name}`,
    run: async (t) => {
      const client = await routeTo(t, [await serveBytes(t, (path) => responses[path.slice(1)] ?? ok(""))]);
      for (const key of Object.keys(responses))
        t.observe(key, {
          "HTTP/1.1": await client.brief(`/${key}`),
          "HTTP/2": await briefOf(client.sendHttp2(`/${key}`)),
        });
      t.observe("afterwards", await client.brief("/"));
    },
  };
}

export const scenarios: readonly Scenario[] = [
  {
    name: "ingress headers: what the proxy adds",
    run: async (t) => {
      const client = await routeTo(t, [await serveHeaders(t, /^(host|x-(?!request-id))/i)]);
      t.observe("HTTP", JSON.parse(await client.brief("/")));
      t.observe("HTTPS", JSON.parse((await client.sendHttp2("/")).body));
    },
  },
  {
    name: "ingress headers: a client cannot forge those of the proxy",
    run: async (t) => {
      const client = await routeTo(t, [await serveHeaders(t, /^(proxy$|x[-_](?!request-id))/i)]);
      const names = [
        "X-Forwarded-For",
        "X-Forwarded-Host",
        "X-Forwarded-Port",
        "X-Forwarded-Proto",
        "X-Forwarded-Scheme",
        "X-Scheme",
        "X-Real-IP",
        "X-Original-Forwarded-For",
        "X_Forwarded_For",
        "X_Real-IP",
        "Proxy",
      ];
      const headers = Object.fromEntries(names.map((name) => [name, "forged"]));
      t.observe("headers", JSON.parse(await client.brief("/", { headers })));
      const named = await client.brief("/", { headers: { connection: "close, x-forwarded-for, x-real-ip" } });
      t.observe("named in Connection", JSON.parse(named));
    },
  },
  {
    name: "ingress headers: X-Forwarded-For when a node forwards to another machine",
    run: async (t) => {
      await routeTo(t, [await serveHeaders(t, /^x-forwarded-for$/i)]);
      const { address: host } = t.nodes[0];
      const client = new IngressClient(t, { host, port: 80 }, { host, port: 443 });
      const seen = await t.eventually("a response", () =>
        client.brief("/").then((text) => text.startsWith("[") && text),
      );
      t.observe("headers", JSON.parse(seen));
    },
  },
  {
    name: "ingress headers: X-Request-ID is kept or generated",
    run: async (t) => {
      const client = await routeTo(t, [await serveHeaders(t, /^x-request-id$/i)]);
      t.observe("given", await client.brief("/", { headers: { "x-request-id": "mine" } }));
      const generated = await distinct(() => client.brief("/"), 3);
      t.observe(
        "generated",
        generated.map((text) => text.replace(/[0-9a-f]{32}/, "32 hex digits")),
      );
    },
  },
  {
    name: "ingress headers: repeated, empty, hop-by-hop and with underscores",
    run: async (t) => {
      const client = await routeTo(t, [
        await serveHeaders(t, /^(a|b_c|keep-alive|te|authorization|proxy-authorization)$/i),
      ]);
      const cases = {
        repeated: { a: ["1", "2"] },
        empty: { a: "" },
        underscore: { b_c: "1" },
        "hop-by-hop": { "keep-alive": "timeout=5", te: "gzip" },
        authorization: { authorization: "Basic eA==" },
        "proxy-authorization": { "proxy-authorization": "Basic eA==" },
      };
      for (const [name, headers] of Object.entries(cases))
        t.observe(name, JSON.parse(await client.brief("/", { headers })));
    },
  },
  {
    name: "ingress headers: the cookies of an HTTP/2 request become one line",
    run: async (t) => {
      const client = await routeTo(t, [await serveHeaders(t, /^cookie$/i)]);
      t.observe(
        "headers",
        JSON.parse((await client.sendHttp2("/", { headers: { cookie: ["a=1", "b=2", "c=3"] } })).body),
      );
    },
  },
  {
    name: "ingress headers: large ones",
    run: async (t) => {
      const client = await routeTo(t, [await serveName(t, "web")]);
      const headersOf = (count: number): Record<string, string> =>
        Object.fromEntries(Array.from({ length: count }, (_, at) => [`h${at}`, "x".repeat(7_000)]));
      for (const count of [1, 4]) {
        const headers = headersOf(count);
        t.observe(`${count} of 7 kB`, [
          await client.brief("/", { headers }),
          await briefOf(client.sendHttp2("/", { headers })),
        ]);
      }
      t.observe("10 of 7 kB are rejected", /^4|broken/.test(await client.brief("/", { headers: headersOf(10) })));
    },
  },
  {
    name: "ingress headers: those of a response",
    run: async (t) => {
      const lines =
        'Set-Cookie: a=1\r\nSet-Cookie: b=2\r\nVary: a\r\nVary: b\r\nLocation: /x\r\nETag: W/"1"\r\nKeep-Alive: max=7\r\nX-Text: \xe4\r\n';
      const client = await routeTo(t, [await serveBytes(t, () => ok(lines))]);
      for (const [name, { headers }] of [
        ["HTTP/1.1", await client.send("/")],
        ["HTTP/2", await client.sendHttp2("/")],
      ] as const) {
        const {
          "set-cookie": cookies,
          vary,
          location,
          etag,
          "keep-alive": keepAlive = null,
          "x-text": text,
          date,
          server,
        } = headers;
        t.observe(name, {
          cookies,
          vary,
          location,
          etag,
          keepAlive,
          text,
          hasDate: date !== undefined,
          hasServer: server !== undefined,
        });
      }
    },
  },
  {
    name: "ingress bodies: every method, with a length and in chunks",
    run: async (t) => {
      const client = await routeTo(t, [await serveDigest(t)]);
      const body = Buffer.alloc(300_000, "0123456");
      const methods = ["POST", "PUT", "PATCH", "DELETE", "GET", "OPTIONS", "PROPFIND"];
      t.observe(
        "length",
        await each(methods, (method) =>
          client.brief("/", { method, body, headers: { "content-length": body.length } }),
        ),
      );
      t.observe(
        "chunks",
        await each(methods, (method) =>
          client.brief("/", { method, body, headers: { "transfer-encoding": "chunked" } }),
        ),
      );
      t.observe("HTTP/2", await briefOf(client.sendHttp2("/", { method: "POST", body })));
    },
  },
  {
    name: "ingress bodies: 2 MB without an annotation",
    run: async (t) => {
      const client = await routeTo(t, [await serveDigest(t)]);
      t.observe("response", await client.brief("/", { method: "POST", body: Buffer.alloc(2_000_000) }));
    },
  },
  rawRequests("the Host header", {
    missing: `GET / HTTP/1.1\r\n${close}\r\n`,
    twice: get("Host: other.test\r\n"),
    "with a slash": `GET / HTTP/1.1\r\nHost: HOST/x\r\n${close}\r\n`,
    "with a space": `GET / HTTP/1.1\r\nHost: HOST x\r\n${close}\r\n`,
    "HTTP/1.0": "GET / HTTP/1.0\r\nHost: HOST\r\n\r\n",
    "HTTP/1.0 without it": "GET / HTTP/1.0\r\n\r\n",
  }),
  rawRequests("forms of the target", {
    absolute: `GET http://HOST/a?b HTTP/1.1\r\nHost: other.test\r\n${close}\r\n`,
    "absolute without a path": get("", "http://HOST"),
    asterisk: `OPTIONS * HTTP/1.1\r\nHost: HOST\r\n${close}\r\n`,
    fragment: get("", "/a#b"),
    "8-bit": get("", "/\xc3\xa4?\xc3\xa4"),
    TRACE: `TRACE / HTTP/1.1\r\nHost: HOST\r\n${close}\r\n`,
    CONNECT: `CONNECT HOST:80 HTTP/1.1\r\nHost: HOST\r\n${close}\r\n`,
  }),
  rawRequests("ambiguous lengths", {
    "length and chunks": post("Content-Length: 4\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n"),
    "two lengths": post("Content-Length: 1\r\nContent-Length: 2\r\n", "ab"),
    "negative length": post("Content-Length: -1\r\n", ""),
    "gzip and chunks": post("Transfer-Encoding: gzip, chunked\r\n", "0\r\n\r\n"),
    "bad chunk size": post("Transfer-Encoding: chunked\r\n", "zz\r\n"),
    "space before the colon": post("Content-Length : 0\r\n", ""),
  }),
  rawRequests("pipelining, Expect and h2c", {
    pipelined: `GET / HTTP/1.1\r\nHost: HOST\r\n\r\nPOST / HTTP/1.1\r\nHost: HOST\r\nContent-Length: 1\r\n\r\nx${get("")}`,
    "100-continue": post("Expect: 100-continue\r\nContent-Length: 1\r\n", "x"),
    "another expectation": post("Expect: other\r\nContent-Length: 1\r\n", "x"),
    h2c: "POST / HTTP/1.1\r\nHost: HOST\r\nConnection: close, Upgrade\r\nUpgrade: h2c\r\nContent-Length: 1\r\n\r\nx",
    trailers: post("Transfer-Encoding: chunked\r\n", "1\r\nx\r\n0\r\nA: b\r\n\r\n"),
  }),
  rawResponses("repeated headers", {
    date: ok("Date: Mon, 01 Jan 2024 00:00:00 GMT\r\nDate: Tue, 02 Jan 2024 00:00:00 GMT\r\n"),
    "content-type": ok("Content-Type: a/b\r\nContent-Type: c/d\r\n"),
    "content-length": ok("Content-Length: 3\r\n"),
  }),
  rawResponses("unusual statuses", {
    "999": "HTTP/1.1 999 Odd\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
    "599": "HTTP/1.1 599\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
    "204-with-length": "HTTP/1.1 204 No Content\r\nContent-Length: 2\r\nConnection: close\r\n\r\n",
    "304": "HTTP/1.1 304 Not Modified\r\nContent-Length: 2\r\nConnection: close\r\n\r\n",
    "205": "HTTP/1.1 205 Reset Content\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
  }),
  rawResponses("old and sloppy servers", {
    "HTTP-1.0": "HTTP/1.0 200 OK\r\n\r\nuntil the end",
    "bare-line-feeds": "HTTP/1.1 200 OK\nContent-Length: 2\nConnection: close\n\nok",
    "no-reason": "HTTP/1.1 200\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok",
    "too-long": `${ok("")}and more`,
    trailers:
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nTrailer: A\r\nConnection: close\r\n\r\n2\r\nok\r\n0\r\nA: b\r\n\r\n",
  }),
  rawResponses("broken ones", {
    nothing: "",
    "half-a-header": "HTTP/1.1 200 OK\r\nContent-",
    "space-in-a-name": ok("A B: c\r\n"),
    "short-body": "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok",
    "no-last-chunk": "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n",
  }),
  {
    name: "ingress: HEAD has the length of the body but not the body",
    run: async (t) => {
      const client = await routeTo(t, [
        await serveHttp(t, (_, response) => response.setHeader("content-length", 5).end("12345")),
      ]);
      const responses = [await client.send("/", { method: "HEAD" }), await client.sendHttp2("/", { method: "HEAD" })];
      t.observe(
        "responses",
        responses.map(({ status, headers, body }) => [status, headers["content-length"], body]),
      );
    },
  },
  {
    name: "ingress: a request goes to the next endpoint only if that is safe",
    run: async (t) => {
      const refusing = createServer();
      const client = await routeTo(t, [await listen(t, refusing), await serveDigest(t)]);
      refusing.close();
      t.observe("refused POST", await distinct(() => client.brief("/", { method: "POST", body: "x" }), 6));
    },
  },
  {
    name: "ingress: a POST that a backend has received is not repeated",
    run: async (t) => {
      const received: Record<string, number> = { GET: 0, POST: 0 };
      const hangUp = ({ method = "", socket }: IncomingMessage): void => {
        received[method] = (received[method] ?? 0) + 1;
        socket.destroy();
      };
      const client = await routeTo(t, [await serveHttp(t, hangUp), await serveHttp(t, hangUp)]);
      t.observe("responses", [await client.brief("/"), await client.brief("/", { method: "POST", body: "x" })]);
      t.observe("received", received);
    },
  },
  {
    name: "ingress streams: headers and events arrive before the response ends",
    run: async (t) => {
      const { promise, resolve } = Promise.withResolvers<NodeJS.WritableStream>();
      const port = await serveHttp(t, (_, response) => {
        response.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders();
        resolve(response);
      });
      const socket = (await routeTo(t, [port])).socket();
      let received = "";
      socket.on("data", (chunk) => (received += chunk.toString())).write(get("").replace("HOST", hostOf(t)));
      const events = await promise;
      await t.eventually("the headers", () => received.includes("\r\n\r\n"));
      events.write("data: one\n\n");
      await t.eventually("the event", () => received.includes("data: one"));
      t.observe("status", statusesOf(received));
      socket.destroy();
      await once(events, "close");
    },
  },
  {
    name: "ingress streams: a slow reader holds the backend back, and gets every byte",
    run: async (t) => {
      const [chunk, chunks] = [Buffer.alloc(1 << 20), 64];
      let written = 0;
      const port = await serveHttp(t, ({ url }, response) => {
        if (url !== "/large") return void response.end("small");
        const write = (): unknown => (written++ < chunks ? response.write(chunk, write) : response.end());
        response.setHeader("content-length", chunks * chunk.length);
        write();
      });
      const client = await routeTo(t, [port]);
      const socket = client.socket();
      socket.write(get("", "/large").replace("HOST", hostOf(t)));
      await t.eventually("the response to begin", () => written > 0);
      await t.sleep(2);
      t.observe("while it does not read", { isHeldBack: written < chunks, otherRequest: await client.brief("/") });
      let bytes = 0;
      await once(
        socket.on("data", (data) => (bytes += data.length)),
        "close",
      );
      t.observe("megabytes", Math.floor(bytes / chunk.length));
    },
  },
  {
    name: "ingress streams: a WebSocket outlives its Ingress",
    run: async (t) => {
      const server = createServer();
      new WebSocketServer({ server }).on("connection", (peer) =>
        peer.on("error", () => undefined).on("message", (data) => peer.send(data)),
      );
      const client = await routeTo(t, [await listen(t, server)]);
      const socket = new WebSocket(`ws://${client.http.host}:${client.http.port}/`, ["chat"], {
        headers: { host: hostOf(t) },
      });
      t.atEnd(() => socket.on("error", () => undefined).terminate());
      await once(socket, "open");
      const echo = async (text: string): Promise<string> => {
        socket.send(text);
        return String((await once(socket, "message"))[0]);
      };
      t.observe("before", [socket.protocol, await echo("one")]);
      await t.delete("Ingress", "web");
      await synced(t);
      t.observe("after", [await client.brief("/"), await echo("two")]);
    },
  },
  {
    name: "ingress timeouts: a backend, an uploader and a reader that stall for a minute",
    slow: true,
    run: async (t) => {
      const abandoned = Promise.withResolvers<unknown>();
      const port = await serveHttp(t, ({ url }, response) => {
        if (url !== "/endless") return;
        const write = (error?: Error | null): unknown => error ?? response.write(Buffer.alloc(1 << 20), write);
        response.once("close", () => abandoned.resolve("closed"));
        write();
      });
      const client = await routeTo(t, [port], { "proxy-body-size": "0" });
      client.socket().write(get("", "/endless").replace("HOST", hostOf(t)));
      const [silent, uploader, unread, reader] = await Promise.all([
        client.brief("/"),
        client.raw(post("Content-Length: 10\r\n", "half")).then(() => "closed"),
        client.brief("/", { method: "POST", body: Buffer.alloc(32 << 20) }).then((text) => /504|broken/.test(text)),
        abandoned.promise,
      ]);
      t.observe("outcomes", { silent, uploader, unreadBodyFails: unread, reader });
    },
  },
];
