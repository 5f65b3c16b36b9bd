// Proves how the proxy classifies failed requests, and that clients get the certificate for their SNI name.
import "reflect-metadata";
import { webcrypto } from "node:crypto";
import { once } from "node:events";
import { createServer as createHttpServer, request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { text as readAll } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { X509CertificateGenerator } from "@peculiar/x509";
import type { HttpListener, Passed, RelayListenOptions, ServerCertificate } from "@keelson/ports";
import { afterEach, expect, test } from "vitest";
import { createNodeHttpRelay } from "./relay.ts";

const closers: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function startServer(server: Server): Promise<string> {
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  closers.push(() => new Promise((resolve) => void server.close(resolve)));
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A relay to one server; `told` is what became of each request. */
async function startRelay(
  address: string,
  certificateFor?: RelayListenOptions["certificateFor"],
): Promise<{ readonly listener: HttpListener; readonly told: Passed[] }> {
  const relay = createNodeHttpRelay();
  const told: Passed[] = [];
  const listener = await relay.listen(
    { address: "127.0.0.1:0", certificateFor, connectionsMax: 10 },
    async (exchange) => {
      const to = { address, headers: {}, connectTimeoutMs: 5_000, answerTimeoutMs: 500, bodyBytesMax: 1_000 };
      const passed = await exchange.pass(to);
      told.push(passed);
      exchange.answer(502, passed.kind);
    },
  );
  closers.push(async () => {
    await listener.close(0);
    relay.close();
  });
  return { listener, told };
}

async function send(listener: HttpListener, method: "GET" | "POST"): Promise<string> {
  const [host, port] = listener.address.split(":");
  const sent = request({ host: host ?? "", port: Number(port), method, agent: false });
  sent.end(method === "POST" ? "body" : undefined);
  const [answer] = await once(sent, "response");
  return readAll(answer);
}

test("who never had a request is told from who may have had it", async () => {
  const closed = await startServer(createServer());
  await closers.pop()?.();
  const refused = await startRelay(closed);
  expect([await send(refused.listener, "GET"), await send(refused.listener, "POST")]).toEqual([
    "unreached",
    "unreached",
  ]);

  // Takes the request and breaks off: a GET may be sent again, a POST may not.
  const breaking = await startServer(createServer((socket) => void socket.once("data", () => socket.destroy())));
  const broken = await startRelay(breaking);
  expect([await send(broken.listener, "GET"), await send(broken.listener, "POST")]).toEqual(["unreached", "failed"]);

  const open = new Set<Socket>();
  const silent = await startRelay(await startServer(createServer((socket) => void open.add(socket.resume()))));
  expect(await send(silent.listener, "GET")).toBe("failed");
  expect(silent.told).toEqual([{ kind: "failed", reason: "silent" }]);
  for (const socket of open) socket.destroy();
});

test("the name that a client asks for decides about the certificate; HTTP/2 becomes HTTP/1.1", async () => {
  const certificates = new Map([
    ["a.example", await selfSigned("a.example")],
    ["", await selfSigned("usual")],
  ]);
  const server = createHttpServer((incoming, response) => {
    response.setHeader("set-cookie", ["a=1", "b=2"]);
    response.end(`${incoming.httpVersion} ${incoming.headers.host} ${incoming.url}`);
  });
  const { listener } = await startRelay(
    await startServer(server),
    (name) => certificates.get(name) ?? certificates.get(""),
  );
  const port = Number(listener.address.split(":")[1]);
  for (const [servername, shown] of [
    ["A.example", "a.example"],
    ["other.example", "usual"],
  ] as const) {
    const socket = connectTls({ host: "127.0.0.1", port, servername, rejectUnauthorized: false });
    await once(socket, "secureConnect");
    expect(socket.getPeerCertificate().subject.CN).toBe(shown);
    socket.destroy();
  }
  const session = connectHttp2(`https://127.0.0.1:${port}`, { rejectUnauthorized: false, servername: "a.example" });
  const stream = session.request({ ":path": "/x?y", ":authority": "a.example" });
  const [headers] = await once(stream, "response");
  expect(headers["set-cookie"]).toEqual(["a=1", "b=2"]);
  expect(await readAll(stream)).toBe("1.1 a.example /x?y");
  session.close();
});

async function selfSigned(name: string): Promise<ServerCertificate> {
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [name] }],
    signingAlgorithm: algorithm,
    keys: keys as never,
  });
  const key = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey)).toString("base64");
  return {
    certificate: certificate.toString("pem"),
    key: `-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`,
  };
}
