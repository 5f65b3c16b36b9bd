// HTTP servers of the commands: a table of paths, "/" for all others.
import { createServer, get as send, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo, Server } from "node:net";
import { fatal, log } from "./go-text.ts";

export type Exchange = {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly query: URLSearchParams;
  /** As it was written, still percent-encoded. */
  readonly path: string;
};

export type Routes = Readonly<Record<string, (exchange: Exchange) => unknown>>;

export function route(routes: Routes): RequestListener {
  return (request, response) => {
    const url = new URL(request.url ?? "/", "http://localhost");
    log(`${request.method} ${request.url}`);
    const handle = routes[url.pathname] ?? routes["/"];
    if (handle === undefined) response.writeHead(404).end("404 page not found\n");
    else handle({ request, response, query: url.searchParams, path: url.pathname });
  };
}

/** Serves on all addresses of both families; ends the process where the port is taken. */
export function serveHttp(port: number, routes: Routes): Server {
  return listening(createServer(route(routes)), port);
}

export function listening<T extends Server>(server: T, port: number): T {
  return server.on("error", (error) => fatal(`listen tcp :${port}: ${error.message}`)).listen(port);
}

/** `address:port` as Go writes it: IPv6 in brackets, IPv4 never in its IPv6 form. */
export function hostPort({ address, port }: Pick<AddressInfo, "address" | "port">): string {
  const plain = address.replace(/^::ffff:(?=\d+\.)/, "");
  return plain.includes(":") ? `[${plain}]:${port}` : `${plain}:${port}`;
}

/** The caller's address and port. */
export function callerOf({ socket }: IncomingMessage): string {
  return hostPort({ address: socket.remoteAddress ?? "", port: socket.remotePort ?? 0 });
}

/** The body of a GET over a connection of its own, so that the Service proxy picks an endpoint again. */
export function get(url: string, timeoutMs = 5000): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = send(url, { agent: false, timeout: timeoutMs }, (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (text: string) => (body += text));
      response.on("end", () => resolve(body));
      response.on("error", reject);
    });
    request.on("timeout", () => request.destroy(new Error(`Get ${JSON.stringify(url)}: i/o timeout`)));
    request.on("error", reject);
  });
}
