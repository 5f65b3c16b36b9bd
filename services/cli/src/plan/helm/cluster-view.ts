// The cluster as helm sees it: a loopback proxy over the plan's own connection. It forwards only GET requests, so helm cannot
// change the cluster whatever its version and flags, and it never learns the user's credentials. Any local process could
// use the proxy, so it serves only below a secret random path.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";
import { failure, type JsonObject } from "@keelson/api";
import { messageOf } from "@keelson/base";
import { type ApiResponse, readResponse } from "@keelson/control";
import type { Send } from "@keelson/plan";

/** Changes the responses for some paths. It returns undefined for a request whose response passes as it is. */
export type Rewrite = (url: URL) => ((response: ApiResponse) => Promise<ApiResponse> | ApiResponse) | undefined;

/** A running proxy. Its `rewrites` may be replaced between two runs of helm. */
export type ClusterView = { readonly url: string; rewrites: readonly Rewrite[]; readonly close: () => void };

const json = "application/json";

/** Starts the proxy on a free port. */
export async function serveClusterView(send: Send): Promise<ClusterView> {
  const secret = `/${randomBytes(16).toString("hex")}`;
  const server = createServer((request, response) => {
    if (request.url?.startsWith(`${secret}/`) !== true) return void response.writeHead(404).end();
    const url = new URL(`http://cluster${request.url.slice(secret.length)}`);
    serve({ send, request, response, url }, view.rewrites).catch((error: unknown) => {
      if (response.headersSent) response.destroy();
      else respond(response, { code: 502, body: failure(502, "ServiceUnavailable", messageOf(error)) as JsonObject });
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const view: ClusterView = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${secret}`,
    rewrites: [],
    close: () => server.close().closeAllConnections(),
  };
  return view;
}

type Exchange = {
  readonly send: Send;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly url: URL;
};

async function serve({ send, request, response, url }: Exchange, rewrites: readonly Rewrite[]): Promise<void> {
  if (request.method !== "GET")
    return respond(response, {
      code: 405,
      body: failure(405, "MethodNotAllowed", "keelson plan lets helm only read") as JsonObject,
    });
  const target = url.pathname + url.search;
  const rewrite = rewrites.map((one) => one(url)).find((one) => one !== undefined);
  if (rewrite !== undefined)
    return respond(
      response,
      await rewrite(await readResponse(await send({ method: "GET", target, headers: { accept: json } }))),
    );
  const upstream = await send({ method: "GET", target, headers: { accept: request.headers.accept ?? json } });
  response.writeHead(upstream.status, { "content-type": upstream.headers["content-type"] ?? json });
  await pipeline(upstream.body, response);
}

function respond(response: ServerResponse, { code, body }: ApiResponse): void {
  response.writeHead(code, { "content-type": json }).end(JSON.stringify(body));
}
