// The server of http2.ts, in a process of its own: one handler behind the API server's HTTP adapter, or behind node:http2's
// stream API, which is the cheaper of Node's two.
import { once } from "node:events";
import { createSecureServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { createNodeHttpServer } from "@keelson/adapters/http";
import type { TlsMaterial } from "@keelson/ports";
import { cpuMicros } from "./measure.ts";

/** About the size of a pod. */
const object = new Uint8Array(3_000).fill(0x20);
const headers = { "content-type": "application/json", "cache-control": "no-cache, private" };

async function listenOnOurs(tls: TlsMaterial): Promise<string> {
  const options = { address: "127.0.0.1:0", tls: { ...tls, ca: undefined } };
  const listener = await createNodeHttpServer().listen(options, async (request, response) => {
    if (request.method === "PUT") await request.body(object.length);
    response.head(200, headers);
    response.end(object);
  });
  return listener.address;
}

async function listenOnNodes(tls: TlsMaterial): Promise<string> {
  const server = createSecureServer({ cert: tls.certificate, key: tls.key }).listen(0, "127.0.0.1");
  server.on("stream", (stream: ServerHttp2Stream, request) => {
    const answer = (): void => {
      stream.respond({ ":status": 200, ...headers });
      stream.end(object);
    };
    stream.resume();
    if (request[":method"] === "PUT") stream.once("end", answer);
    else answer();
  });
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const [tls] = (await once(process, "message")) as [TlsMaterial];
process.send?.(await (process.argv[2] === "node:http2" ? listenOnNodes(tls) : listenOnOurs(tls)));
process.on("message", () => process.send?.(cpuMicros()));
