// Which responses a client accepts, and which requests it makes for one call.
import type { RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import type { Cases } from "./call.ts";
import { issue } from "./certificates.ts";

type Case = Cases[string];

const echo: RequestListener = (request, response) =>
  void text(request).then((body) => response.end(`${request.method} ${request.url} ${body}`));

function raw(response: string): Case {
  return async (servers) => ({ url: await servers.raw(response) });
}

const ok = (headers: string): string => `HTTP/1.1 200 OK\r\n${headers}Content-Length: 2\r\n\r\nok`;

/** A POST that is redirected `times` times within its server. */
function redirect(status: number, times = 1): Case {
  return async (servers) => {
    let left = times;
    const origin = await servers.http((request, response) =>
      left-- > 0 ? void response.writeHead(status, { location: "next?a=1" }).end() : echo(request, response),
    );
    return { url: `${origin}/hook/first`, method: "POST", body: "review" };
  };
}

/** The server closes each connection when its second request arrives. */
function stale(method: string): Case {
  return async (servers) => {
    const used = new Set<unknown>();
    const url = await servers.http((request, response) => {
      if (used.has(request.socket)) request.socket.destroy();
      else echo(request, response);
      used.add(request.socket);
    });
    return { url, method, isRepeated: true };
  };
}

function gzip(body: Buffer): Case {
  return async (servers) => ({
    url: await servers.http((_, response) => response.writeHead(200, { "content-encoding": "gzip" }).end(body)),
  });
}

const responses: Cases = {
  "interim responses": raw(`HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n${ok("")}`),
  "a header of 100 KB": raw(ok(`Set-Cookie: ${"a".repeat(1e5)}\r\n`)),
  "a header of 2 MB": raw(ok(`Set-Cookie: ${"a".repeat(2e6)}\r\n`)),
  "HTTP/1.0 without a length": raw("HTTP/1.0 200 OK\r\n\r\nok"),
  "no reason phrase": raw("HTTP/1.1 200\r\nContent-Length: 2\r\n\r\nok"),
  "bare line feeds": raw(ok("").replaceAll("\r", "")),
  "a folded header": raw(ok("A: b\r\n c\r\n")),
  "the same length twice": raw(ok("Content-Length: 2\r\n")),
  "two lengths": raw(ok("Content-Length: 1\r\n")),
  "a short body": raw(ok("").slice(0, -1)),
  "not HTTP": raw("ok\r\n\r\n"),
  gzip: gzip(gzipSync("ok")),
  "truncated gzip": gzip(gzipSync("ok").subarray(0, -4)),
  "a closed connection and GET": stale("GET"),
  "a closed connection and POST": stale("POST"),
  "only HTTP/2": async (servers) => {
    const server = await issue({ names: ["a.test"] });
    const port = await servers.https(server, { allowHTTP1: false });
    return { url: `https://127.0.0.1:${port}`, ca: server.certificate, serverName: "a.test", isRepeated: true };
  },
  "only HTTP/2, and another name": async (servers) => {
    const server = await issue({ names: ["a.test"] });
    return { url: `https://127.0.0.1:${await servers.https(server, { allowHTTP1: false })}`, ca: server.certificate };
  },
};

const redirects: Cases = {
  ...Object.fromEntries([300, 301, 302, 303, 307, 308].map((status) => [`status ${status}`, redirect(status)])),
  "nine times": redirect(307, 9),
  "ten times": redirect(307, 10),
  "without a location": raw("HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n"),
  "to another server": async (servers) => {
    const location = `${await servers.http(echo)}/there`;
    return { url: await servers.http((_, response) => response.writeHead(302, { location }).end()) };
  },
  "to a server that is not trusted": async (servers) => {
    const location = `https://127.0.0.1:${await servers.https(await issue())}`;
    const url = await servers.http((_, response) => response.writeHead(302, { location }).end());
    return { url, ca: (await issue()).certificate };
  },
  "from https to http": async (servers) => {
    const [location, { certificate, key }] = [await servers.http(echo), await issue()];
    const server = createHttpsServer({ cert: certificate, key }, (_, response) =>
      response.writeHead(302, { location }).end(),
    );
    return { url: `https://127.0.0.1:${await servers.listen(server)}`, ca: certificate };
  },
};

export const httpCases = { responses, redirects };
