// The servers and files of one case. Everything listens on loopback.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import { createSecureServer, type SecureServerOptions } from "node:http2";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TLSSocket } from "node:tls";
import type { Issued } from "./certificates.ts";

export class Servers implements Disposable {
  readonly #resources = new DisposableStack();

  /** Returns the port. */
  async listen(server: Server, host = "127.0.0.1"): Promise<number> {
    server.on("connection", (socket: Socket) => {
      socket.on("error", () => undefined);
      this.#resources.defer(() => socket.destroy());
    });
    this.#resources.defer(() => server.close());
    await once(server.listen(0, host), "listening");
    return (server.address() as AddressInfo).port;
  }

  /** Answers with the SNI and the client's Common Name, if there are any. Returns the port. */
  https({ chain, certificate, key }: Issued, options: SecureServerOptions & { host?: string } = {}): Promise<number> {
    // Whether a weak certificate will do is for the client to decide.
    const own = { cert: chain || certificate, key, allowHTTP1: true, ciphers: "DEFAULT:@SECLEVEL=0" };
    const server = createSecureServer({ ...own, ...options }, (request, response) => {
      const socket = request.socket as TLSSocket;
      const client = options.requestCert === true ? socket.getPeerCertificate().subject.CN : "";
      response.end(`${socket.servername || ""} ${String(client)}`.trim());
    });
    return this.listen(server, options.host);
  }

  /** Returns the origin. */
  async http(handler: RequestListener): Promise<string> {
    return `http://127.0.0.1:${await this.listen(createHttpServer(handler))}`;
  }

  /** Sends `response` as it is, and closes. Returns the origin. */
  async raw(response: string): Promise<string> {
    const server = createServer((socket) => socket.once("data", () => socket.end(response)));
    return `http://127.0.0.1:${await this.listen(server)}`;
  }

  /** Returns a new directory with these files. */
  directory(files: Readonly<Record<string, string>>): string {
    const path = mkdtempSync(join(tmpdir(), "keelson-roots-"));
    this.#resources.defer(() => rmSync(path, { recursive: true }));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text);
    return path;
  }

  [Symbol.dispose](): void {
    this.#resources.dispose();
  }
}
