// Proves how the proxy classifies failed requests, and that clients get the certificate for their SNI name.
import { once } from "node:events";
import { createServer as createHttpServer, request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { createServer, type Socket } from "node:net";
import { text as readAll } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import type { HttpListener } from "@keelson/ports";
import { expect, test } from "vitest";
import { selfSigned, startRelay, startServer } from "../../test/reverse-proxy-fixtures.ts";

async function send(listener: HttpListener, method: "GET" | "POST"): Promise<string> {
  const [host, port] = listener.address.split(":");
  const sent = request({ host: host ?? "", port: Number(port), method, agent: false });
  sent.end(method === "POST" ? "body" : undefined);
  const [answer] = await once(sent, "response");
  return readAll(answer);
}

test("who never had a request is told from who may have had it", async () => {
  const gone = createServer();
  const closed = await startServer(gone);
  await once(gone.close(), "close");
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
  const silent = await startRelay(
    await startServer(createServer((socket) => void open.add(socket.resume()))),
    undefined,
    { answerTimeoutMs: 500 },
  );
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

test("a large response reaches a client whose upgrade the backend has ignored", async () => {
  const page = "x".repeat(4_000_000);
  const { listener } = await startRelay(
    await startServer(createHttpServer((_request, response) => response.end(page))),
  );
  const headers = { connection: "Upgrade", upgrade: "websocket" };
  const sent = request(`http://${listener.address}/`, { headers, agent: false });
  const [answer] = await once(sent.end(), "response");
  expect((await readAll(answer)).length).toBe(page.length);
});
