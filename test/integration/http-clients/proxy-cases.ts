// Which proxy a client chooses, and how it talks to it. The proxies lead every name to one server on loopback.
import { once } from "node:events";
import { createServer as createHttpServer, type IncomingMessage } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { connect, createServer, type Socket } from "node:net";
import { type Duplex, pipeline } from "node:stream";
import type { Call, Cases } from "./call.ts";
import { issue, type Issued } from "./certificates.ts";

type Case = Cases[string];

function choice(url: string, env: Readonly<Record<string, string>>): Case {
  return () => ({ url, env, asksForProxy: true });
}

const exceptions: readonly (readonly [noProxy: string, ...hosts: string[]])[] = [
  ["", "a.test", "localhost", "a.localhost", "127.1.2.3", "[::1]", "[::ffff:127.0.0.1]"],
  ["*", "a.test", "192.0.2.1"],
  ["a.test", "a.test", "b.a.test", "ba.test", "A.Test:8443", "a.test."],
  [".a.test", "a.test", "b.a.test"],
  ["*.a.test", "a.test", "c.b.a.test"],
  ["*a.test", "ba.test"],
  [" b.test , ,A.TEST ", "a.test"],
  ["b.test a.test", "a.test"],
  ["a.test:443", "a.test", "a.test:8443"],
  ["https://a.test", "a.test"],
  ["bücher.test", "xn--bcher-kva.test"],
  ["192.0.2.1", "192.0.2.1:8443", "192.0.2.10"],
  ["192.0.2.1:8443", "192.0.2.1:8443", "192.0.2.1"],
  ["192.0.2.9/24", "192.0.2.200", "192.0.3.1", "[::ffff:192.0.2.1]"],
  ["192.0.2.0/33", "192.0.2.0"],
  ["0.0.0.0/0", "a.test", "[2001:db8::1]"],
  ["::/0", "192.0.2.1"],
  [".2.1", "192.0.2.1"],
  ["2001:DB8::/32", "[2001:db8::1]", "[2001:db9::1]"],
  ["2001:db8:0::1", "[2001:db8::1]"],
  ["[2001:db8::1]:443", "[2001:db8::1]", "[2001:db8::1]:8443"],
];

const choices: Cases = {
  "HTTP_PROXY for https": choice("https://a.test", { HTTP_PROXY: "http://p:1" }),
  "HTTPS_PROXY for http": choice("http://a.test", { HTTPS_PROXY: "http://p:1" }),
  "lower case": choice("http://a.test", { http_proxy: "socks5://p:1" }),
  "both cases": choice("https://a.test", { HTTPS_PROXY: "http://upper:1", https_proxy: "http://lower:1" }),
  "no_proxy in lower case": choice("https://a.test", { HTTPS_PROXY: "http://p:1", no_proxy: "test" }),
  "no scheme": choice("https://a.test", { HTTPS_PROXY: "p:3128" }),
  ...Object.fromEntries(
    exceptions.flatMap(([NO_PROXY, ...hosts]) =>
      hosts.map((host) => [
        `${host} with NO_PROXY=${NO_PROXY}`,
        choice(`https://${host}`, { HTTPS_PROXY: "http://p:1", NO_PROXY }),
      ]),
    ),
  ),
};

const [user, password] = ["ada", "p@ss:w/rd"];
const login = `${user}:${encodeURIComponent(password)}@`;
const authorization = `Basic ${btoa(`${user}:${password}`)}`;

function join(client: Duplex, port: number): void {
  pipeline(client, connect(port, "127.0.0.1"), client, () => undefined);
}

/** Requires the login. It answers plain requests itself, with their target. */
function httpProxy(port: number, tls?: Issued): ReturnType<typeof createHttpServer> {
  const server = tls === undefined ? createHttpServer() : createHttpsServer({ cert: tls.certificate, key: tls.key });
  const isKnown = ({ headers }: IncomingMessage): boolean => headers["proxy-authorization"] === authorization;
  server.on("request", (request, response) => {
    response.writeHead(isKnown(request) ? 200 : 407).end(`${request.url} ${request.headers.host}`);
  });
  return server.on("connect", (request: IncomingMessage, socket: Duplex) => {
    if (!isKnown(request) || request.url !== "a.test:443") return void socket.end("HTTP/1.1 407 Who are you\r\n\r\n");
    socket.write("HTTP/1.1 200 Connection established\r\n\r\n");
    join(socket, port);
  });
}

/** Requires the login. The client waits for each reply, so its messages arrive one at a time. */
async function serveSocks(socket: Socket, port: number): Promise<void> {
  const exchange = async (expected: string, reply: readonly number[]): Promise<void> => {
    const [message] = (await once(socket, "data")) as [Buffer];
    if (message.toString("latin1") !== expected) throw new Error("unexpected message");
    socket.write(Buffer.from(reply));
  };
  await exchange("\x05\x02\x00\x02", [5, 2]);
  await exchange(`\x01\x03${user}\x09${password}`, [1, 0]);
  await exchange("\x05\x01\x00\x03\x06a.test\x01\xbb", [5, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
  join(socket, port);
}

/** A call to https://a.test. `describe` gets the proxy's address. */
function through(
  scheme: "http" | "https" | "socks5",
  describe: (address: string) => Partial<Call>,
  name = "a.test",
): Case {
  return async (servers) => {
    const root = await issue({ isCa: true });
    const port = await servers.https(await issue({ issuer: root, names: [name] }));
    const proxy =
      scheme === "socks5"
        ? createServer((socket) => void serveSocks(socket, port).catch(() => socket.destroy()))
        : httpProxy(port, scheme === "https" ? await issue({ issuer: root }) : undefined);
    const address = `127.0.0.1:${await servers.listen(proxy)}`;
    return { url: "https://a.test", ca: root.certificate, isRepeated: true, ...describe(address) };
  };
}

const tunnels: Cases = {
  HTTPS_PROXY: through("http", (at) => ({ env: { HTTPS_PROXY: `http://${login}${at}` } })),
  HTTP_PROXY: through("http", (at) => ({ url: "http://a.test/b?c=d", env: { HTTP_PROXY: `${login}${at}` } })),
  "no login": through("http", (at) => ({ env: { HTTPS_PROXY: at } })),
  "a server with the proxy's name": through("http", (at) => ({ proxyUrl: `http://${login}${at}` }), "127.0.0.1"),
  "proxy-url despite NO_PROXY": through("http", (at) => ({ proxyUrl: `http://${login}${at}`, env: { NO_PROXY: "*" } })),
  "a proxy with TLS": through("https", (at) => ({ proxyUrl: `https://${login}${at}` })),
  "a proxy that closes at once": async (servers) => ({ url: "https://a.test", proxyUrl: await servers.raw("") }),
  SOCKS5: through("socks5", (at) => ({ proxyUrl: `socks5://${login}${at}` })),
  "SOCKS5 with a wrong password": through("socks5", (at) => ({ proxyUrl: `socks5://ada:wrong@${at}` })),
};

export const proxyCases = { choices, tunnels };
