// Proves the HTTP edge over real sockets: both protocol versions on one port, verified client certificates only, heads
// that go out at once, bounded headers and bodies, no ambiguous framing, and a stop that ends what is open.
import { once } from "node:events";
import { connect } from "node:http2";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { connect as connectTls } from "node:tls";
import { text, utf8 } from "@keelson/base";
import type { HttpHandler, HttpListener, HttpOrigin } from "@keelson/ports";
import { afterEach, describe, expect, it, vi } from "vitest";
import { makePki } from "../../test/pki.ts";
import { createNodeHttpClient } from "./client.ts";
import { apiHeaderBytesMax } from "./limits.ts";
import { createNodeHttpServer } from "./server.ts";

const pki = await makePki();
let listener: HttpListener | undefined;

afterEach(async () => {
  await listener?.close(100);
  listener = undefined;
});

async function serve(handler: HttpHandler): Promise<string> {
  listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls: pki.server }, handler);
  return `https://${listener.address}`;
}

const bodyOf = async (body: AsyncIterable<Uint8Array>): Promise<string> => {
  let whole = "";
  for await (const chunk of body) whole += text(chunk);
  return whole;
};

describe.each([{ http2: false }, { http2: true }])("server and client, $http2", (version) => {
  it("carry method, path, query, headers and body, and name a verified client", async () => {
    const url = await serve(async (request, response) => {
      const body = text(await request.body(100));
      response.head(201, { "x-seen": request.headers["x-sent"] ?? "" });
      response.end(
        utf8(
          `${request.method} ${request.path} ${request.query} ${body} ${request.clientCertificate?.commonName ?? "nobody"} ${request.clientCertificate?.organizations.join("+") ?? ""}`,
        ),
      );
    });
    const origin = createNodeHttpClient(version).origin(url, pki.client);
    const answer = await origin.request({
      method: "POST",
      target: "/a%20b?c=d",
      headers: { "x-sent": "1" },
      body: utf8("hello"),
    });
    expect([answer.status, answer.headers["x-seen"]]).toEqual([201, "1"]);
    expect(await bodyOf(answer.body)).toBe("POST /a%20b c=d hello alice team-a+team-b");
    const nobody = createNodeHttpClient(version).origin(url, { ca: pki.server.ca });
    expect(await bodyOf((await nobody.request({ method: "GET", target: "/" })).body)).toContain("nobody");
    const stranger = createNodeHttpClient(version).origin(url, pki.stranger);
    expect(await bodyOf((await stranger.request({ method: "GET", target: "/" })).body)).toContain("nobody");
    for (const open of [origin, nobody, stranger]) open.close();
  });

  it("meet a new certificate on new connections, while old ones go on", async () => {
    const next = await makePki();
    let material = pki.server;
    let change = (): void => undefined;
    const onChange = (callback: () => void) => {
      change = callback;
      return () => undefined;
    };
    const tls = {
      get certificate() {
        return material.certificate;
      },
      get key() {
        return material.key;
      },
      get ca() {
        return material.ca;
      },
      onChange,
    };
    listener = await createNodeHttpServer().listen({ address: "127.0.0.1:0", tls }, async (_request, response) => {
      response.head(200, {});
      response.end(utf8("ok"));
    });
    const url = `https://${listener.address}`;
    const ask = async (origin: HttpOrigin): Promise<number> => {
      const { status, body } = await origin.request({ method: "GET", target: "/", timeoutMs: 3_000 });
      await bodyOf(body);
      return status;
    };
    const old = createNodeHttpClient(version).origin(url, pki.client);
    expect(await ask(old)).toBe(200);
    material = next.server;
    change();
    expect(await ask(old)).toBe(200);
    const late = createNodeHttpClient(version).origin(url, pki.client);
    await expect(ask(late)).rejects.toThrow(/certificate/);
    const fresh = createNodeHttpClient(version).origin(url, next.client);
    expect(await ask(fresh)).toBe(200);
    for (const open of [old, late, fresh]) open.close();
  });

  it("show a renewed certificate with the next request", async () => {
    const url = await serve(async ({ clientCertificate }, response) => {
      response.head(200, {});
      response.end(utf8(clientCertificate?.commonName ?? "nobody"));
    });
    const { ca, certificate, key } = pki.client;
    const tls: { ca: string | undefined; certificate?: string; key?: string } = { ca };
    const origin = createNodeHttpClient(version).origin(url, tls);
    const whoami = async () => bodyOf((await origin.request({ method: "GET", target: "/" })).body);
    expect(await whoami()).toBe("nobody");
    Object.assign(tls, { certificate, key });
    expect(await whoami()).toBe("alice");
    origin.close();
  });

  it("know nobody by a certificate that has ended, on an open connection either", async () => {
    const url = await serve(async ({ clientCertificate }, response) => {
      response.head(200, {});
      response.end(utf8(clientCertificate?.commonName ?? "nobody"));
    });
    const origin = createNodeHttpClient(version).origin(url, pki.client);
    const whoami = async () => bodyOf((await origin.request({ method: "GET", target: "/" })).body);
    expect(await whoami()).toBe("alice");
    const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 7_200_000);
    expect(await whoami()).toBe("nobody");
    clock.mockRestore();
    origin.close();
  });

  it("send the head of a stream before its first byte, and notice who leaves", async () => {
    let left = (): void => undefined;
    const gone = new Promise<void>((resolve) => (left = resolve));
    const url = await serve(async (_request, response) => {
      response.onClose(left);
      response.head(200, { "content-type": "application/json" }, { flush: true });
    });
    const origin = createNodeHttpClient(version).origin(url, pki.client);
    const answer = await origin.request({ method: "GET", target: "/watch", timeoutMs: 5_000 });
    expect(answer.status).toBe(200);
    answer.cancel();
    await gone;
    origin.close();
  });

  it("refuse a body beyond its bound and answer all the same", async () => {
    const url = await serve(async (request, response) => {
      const refused = await request.body(1_000).then(
        () => "",
        (error: unknown) => (error as { code: string }).code,
      );
      response.head(413, {});
      response.end(utf8(refused));
    });
    const origin = createNodeHttpClient(version).origin(url, pki.client);
    const answer = await origin.request({ method: "POST", target: "/", body: new Uint8Array(100_000) });
    expect(await bodyOf(answer.body)).toBe("http.body-too-large");
    origin.close();
  });

  it("speak HTTP/2 on the same port", async () => {
    const url = await serve(async (request, response) => {
      response.head(200, { connection: "close" });
      response.end(utf8(request.headers["host"] ?? ""));
    });
    const session = connect(url, { ca: pki.server.ca ?? "" });
    const stream = session.request({ ":path": "/" });
    let body = "";
    for await (const chunk of stream) body += String(chunk);
    expect(url).toContain(body);
    session.close();
  });

  it("say what kept a request from being answered", async () => {
    const origin = createNodeHttpClient(version).origin("https://127.0.0.1:1", undefined);
    await expect(origin.request({ method: "GET", target: "/" })).rejects.toMatchObject({
      code: "net.unreachable",
      retryable: true,
    });
    const url = await serve(async () => undefined);
    const silent = createNodeHttpClient(version).origin(url, pki.client);
    await expect(silent.request({ method: "GET", target: "/", timeoutMs: 50 })).rejects.toMatchObject({
      code: "net.timeout",
    });
    const taken = createNodeHttpServer().listen(
      { address: url.replace("https://", ""), tls: pki.server },
      async () => undefined,
    );
    await expect(taken).rejects.toMatchObject({ code: "net.address-in-use" });
    silent.close();
  });
});

describe("HTTP/2", () => {
  const open = (url: string) => connect(url, { ca: pki.server.ca ?? "" });

  it("carries bodies of any size, headers that repeat, and answers without a body", async () => {
    const url = await serve(async (request, response) => {
      const body = await request.body(3_000_000);
      response.head(body.length === 0 ? 204 : 200, { "x-groups": request.headers["impersonate-group"] ?? "" });
      response.end(body);
    });
    const session = open(url);
    const ask = async (size: number) => {
      const stream = session.request({ ":method": "POST", ":path": "/", "impersonate-group": ["a", "b"] });
      const head = once(stream, "response") as Promise<[Record<string, string>]>;
      stream.end(Buffer.alloc(size, "x"));
      const chunks: Buffer[] = [];
      for await (const chunk of stream) chunks.push(chunk as Buffer);
      const [{ ":status": status, "x-groups": groups }] = await head;
      return [Number(status), groups, Buffer.concat(chunks).length];
    };
    for (const size of [0, 5, 2_500_000]) expect(await ask(size)).toEqual([size === 0 ? 204 : 200, "a, b", size]);
    session.close();
  });

  it("makes who writes wait for a client that does not read, and tells when it has left", async () => {
    let written = 0;
    const left = Promise.withResolvers<void>();
    const url = await serve(async (_request, response) => {
      response.onClose(left.resolve);
      response.head(200, {});
      while (!response.closed) {
        written++;
        if (!response.write(new Uint8Array(10_000))) await response.drained();
      }
    });
    const session = open(url);
    const stream = session.request({ ":path": "/" });
    await once(stream, "response");
    while (written === 0) await new Promise((resolve) => setTimeout(resolve, 5));
    const held = written;
    expect(held).toBeLessThan(100);
    stream.on("data", () => undefined);
    while (written < 1_000) await new Promise((resolve) => setTimeout(resolve, 5));
    stream.destroy();
    await left.promise;
    session.destroy();
  });

  it("ends a body that its client does not finish", async () => {
    const code = Promise.withResolvers<string>();
    const url = await serve(async (request) => {
      await request.body(100).catch((error: unknown) => code.resolve((error as { code: string }).code));
    });
    const session = open(url);
    const stream = session.request({ ":method": "POST", ":path": "/" });
    stream.on("error", () => undefined);
    stream.write("half", () => setTimeout(() => stream.destroy(), 20));
    expect(await code.promise).toBe("net.disconnected");
    session.destroy();
  });
});

describe("a request that asks to leave HTTP", () => {
  const ask = { method: "GET", target: "/exec", headers: { upgrade: "echo" } };

  it("gets a connection, once its handler agrees", async () => {
    const url = await serve(async ({ clientCertificate }, response) => {
      const stream = response.switchProtocols?.({ "x-user": clientCertificate?.commonName ?? "" });
      for await (const chunk of stream?.incoming ?? []) stream?.write(chunk);
      stream?.end();
    });
    const origin = createNodeHttpClient().origin(url, pki.client);
    const answer = await origin.upgrade(ask);
    if (!answer.switched) throw new Error(`refused with ${answer.response.status}`);
    expect(answer.headers["x-user"]).toBe("alice");
    const sent = new Uint8Array(1_000_000).fill(7);
    answer.stream.write(sent);
    answer.stream.end();
    let length = 0;
    for await (const chunk of answer.stream.incoming) length += chunk.length;
    expect(length).toBe(sent.length);
    origin.close();
  });

  it("gets an ordinary answer from a handler that does not", async () => {
    const url = await serve(async (_request, response) => {
      response.head(403, {});
      response.end(utf8("no"));
    });
    const origin = createNodeHttpClient().origin(url, pki.client);
    const answer = await origin.upgrade(ask);
    if (answer.switched) throw new Error("the server switched protocols");
    expect([answer.response.status, await bodyOf(answer.response.body)]).toEqual([403, "no"]);
    origin.close();
  });

  it.each(["before", "after"])(
    "tells its handler of a client that left %s the head of a quiet answer",
    async (when) => {
      const hasLeft = Promise.withResolvers<void>();
      const onClose = vi.fn<() => void>();
      // Unlike one with TLS, a plain connection stays half open when its client closes it.
      listener = await createNodeHttpServer().listen(
        { address: "127.0.0.1:0", tls: undefined },
        async (_request, response) => {
          response.onClose(onClose);
          if (when === "before") await hasLeft.promise;
          response.head(200, {}, { flush: true });
        },
      );
      const socket = createConnection({ host: "127.0.0.1", port: Number(listener.address.split(":")[1]) });
      socket
        .on("error", () => undefined)
        .write("GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n");
      if (when === "after") await once(socket, "data").then(() => socket.write("unread"));
      socket.resume().end(() => setTimeout(hasLeft.resolve, 20));
      await vi.waitFor(() => expect(onClose).toHaveBeenCalledOnce(), { timeout: 3_000 });
      socket.destroy();
    },
  );

  it("gets an ordinary answer that is larger than the connection's buffers", async () => {
    const url = await serve(async (_request, response) => {
      response.head(200, {});
      for (let i = 0; i < 4; i++) if (!response.write(new Uint8Array(1_000_000))) await response.drained();
      response.end();
    });
    const origin = createNodeHttpClient().origin(url, pki.client);
    const answer = await origin.upgrade(ask);
    if (answer.switched) throw new Error("the server switched protocols");
    expect((await bodyOf(answer.response.body)).length).toBe(4_000_000);
    origin.close();
  });

  it("hears what a server said before it hung up on what was still being sent", async () => {
    const hungUp = Promise.withResolvers<void>();
    const server = createServer((socket) => {
      socket.on("error", () => undefined);
      socket.once("close", () => hungUp.resolve());
      socket.once("data", () => {
        socket.pause();
        socket.write("HTTP/1.1 101 Go\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\nenough", () => socket.destroy());
      });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    const origin = createNodeHttpClient().origin(`http://127.0.0.1:${port}`, undefined);
    const answer = await origin.upgrade(ask);
    if (!answer.switched) throw new Error(`refused with ${answer.response.status}`);
    await hungUp.promise;
    for (let i = 0; i < 3; i++) answer.stream.write(new Uint8Array(1_000_000));
    let heard = "";
    for await (const chunk of answer.stream.incoming) heard += text(chunk);
    expect(heard).toBe("enough");
    origin.close();
    server.close();
  });
});

describe("requests that a handler never sees", () => {
  let seen = 0;
  const counting: HttpHandler = async (_request, response) => {
    seen++;
    response.head(200, {});
    response.end();
  };

  /** Sends bytes over TLS and returns all that comes back until the server hangs up. */
  function exchange(url: string, bytes: string): Promise<string> {
    const { hostname, port } = new URL(url);
    return new Promise((resolve, reject) => {
      let answer = "";
      const socket = connectTls({ host: hostname, port: Number(port), ca: pki.server.ca, ALPNProtocols: ["http/1.1"] });
      socket.setTimeout(5_000, () => socket.destroy(new Error("no answer within 5 s")));
      socket.on("data", (chunk) => (answer += chunk.toString("latin1")));
      socket.once("error", reject);
      socket.once("close", () => resolve(answer));
      socket.end(bytes);
    });
  }

  it.each([
    ["a length beside chunks", "Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"],
    ["chunks beside a length", "Transfer-Encoding: chunked\r\nContent-Length: 4\r\n\r\n0\r\n\r\n"],
    ["two lengths", "Content-Length: 4\r\nContent-Length: 5\r\n\r\nabcde"],
    ["a length that is no number", "Content-Length: +4\r\n\r\nabcd"],
    ["an encoding that hides chunks", "Transfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\n"],
    ["a space before the colon", "X-A : b\r\n\r\n"],
    ["a folded header", "X-A: b\r\n c\r\n\r\n"],
    ["a bare carriage return", "X-A: b\rX-Remote-User: admin\r\n\r\n"],
    ["a zero byte", "X-A: b\u0000c\r\n\r\n"],
  ])("because of %s", async (_name, rest) => {
    seen = 0;
    const answer = await exchange(await serve(counting), `POST / HTTP/1.1\r\nHost: h\r\n${rest}`);
    expect(answer).toMatch(/^HTTP\/1\.1 400 /);
    expect(seen).toBe(0);
  });

  it("are answered without a reset while their client is still sending", async () => {
    const request = `GET / HTTP/1.1\r\nHost: h\r\nX-A: ${"a".repeat(4 * apiHeaderBytesMax)}\r\n\r\n`;
    expect(await exchange(await serve(counting), request)).toMatch(/^HTTP\/1\.1 431 /);
  });

  it("because of headers beyond the bound, in either version", async () => {
    seen = 0;
    const url = await serve(counting);
    const answer = await exchange(url, `GET / HTTP/1.1\r\nHost: h\r\nX-A: ${"a".repeat(apiHeaderBytesMax)}\r\n\r\n`);
    expect(answer).toMatch(/^HTTP\/1\.1 431 /);
    const session = connect(url, { ca: pki.server.ca ?? "", maxSendHeaderBlockLength: 2 * apiHeaderBytesMax });
    const ended = new Promise<number>((resolve) => {
      session.on("error", () => resolve(431));
      const stream = session.request({ ":path": "/", "x-a": "a".repeat(apiHeaderBytesMax) });
      stream.on("response", (headers) => resolve(Number(headers[":status"])));
      stream.on("error", () => resolve(431));
    });
    expect(await ended).toBe(431);
    session.destroy();
    expect(seen).toBe(0);
  });
});
