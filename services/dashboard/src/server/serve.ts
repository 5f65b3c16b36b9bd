// The dashboard's HTTP server: the page and its files, sign-in, and one WebSocket for each tab.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { JsonObject } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { WebSocketServer } from "ws";
import { messageBytesMax, signInBytesMax, socketsMax } from "../limits.ts";
import type { SignInMethod } from "../protocol.ts";
import { type Asset, loadAssets } from "./assets.ts";
import { ownOrigin, securityHeaders } from "./guards.ts";
import { OidcClient, type OidcOptions } from "./oidc.ts";
import { signIn } from "./sign-in.ts";
import { serveTab } from "./tab.ts";
import { type Access, Users } from "./users.ts";

export type DashboardOptions = {
  readonly access: Access;
  readonly host: string;
  /** 0 picks a free one. */
  readonly port: number;
  /** The address that users open. Without it, only names of loopback are served. */
  readonly publicUrl?: URL | undefined;
  /** Called at the start and then every minute, so that a renewed certificate takes effect. */
  readonly loadTls?: (() => { readonly cert: string; readonly key: string }) | undefined;
  readonly oidc?: OidcOptions | undefined;
};

export type Dashboard = {
  /** Without a key. */
  readonly url: string;
  readonly issueOneTimeKey: () => string;
  /** Resolves when the terminals have hung up. */
  readonly close: () => Promise<void>;
};

type Site = {
  readonly assets: ReadonlyMap<string, Asset>;
  readonly users: Users;
  readonly oidc: OidcClient | undefined;
  readonly publicUrl: URL | undefined;
};

const tlsReloadMs = 60_000;

export async function serveDashboard({
  access,
  host,
  port,
  publicUrl,
  loadTls,
  oidc,
}: DashboardOptions): Promise<Dashboard> {
  const users = new Users(access);
  const client = oidc && publicUrl && new OidcClient(oidc, new URL("/callback", publicUrl).href);
  const site: Site = { assets: await loadAssets(), users, oidc: client, publicUrl };
  const secure = loadTls && createTlsServer(loadTls());
  const server = secure ?? createServer();
  const sockets = new WebSocketServer({ noServer: true, maxPayload: messageBytesMax });
  const tabs = new Set<Promise<void>>();
  server.on("request", (request: IncomingMessage, response: ServerResponse) => {
    respond(site, request, response).catch((error: unknown) => {
      // After 503, a browser keeps its refresh token and tries again.
      const isTemporary = error instanceof AppError && (error.retryable || error.code.startsWith("net."));
      sendJson(response, isTemporary ? 503 : 400, { message: messageOf(error) });
    });
  });
  server.on("upgrade", (request, socket, head) => {
    const origin = ownOrigin(request.headers, publicUrl);
    const isOwn = origin !== undefined && request.headers.origin === origin && request.url === "/stream";
    socket.on("error", () => socket.destroy());
    if (!isOwn) socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    else if (sockets.clients.size >= socketsMax) socket.end("HTTP/1.1 503 Service Unavailable\r\n\r\n");
    else
      sockets.handleUpgrade(request, socket, head, (tab) => {
        const served = serveTab(tab, users).finally(() => tabs.delete(served));
        tabs.add(served);
      });
  });
  await once(server.listen(port, host), "listening").catch((error: unknown) => {
    throw new AppError("net.address-in-use", `cannot listen on ${host}:${port}: ${messageOf(error)}`, { cause: error });
  });
  const reloading = secure && setInterval(() => reload(() => secure.setSecureContext(loadTls())), tlsReloadMs);
  return {
    url: publicUrl?.origin ?? `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    issueOneTimeKey: () => users.issueOneTimeKey(),
    close: async () => {
      clearInterval(reloading);
      for (const tab of sockets.clients) tab.terminate();
      server.close().closeAllConnections();
      await Promise.all(tabs);
      users.close();
    },
  };
}

function reload(attempt: () => void): void {
  try {
    attempt();
  } catch (error) {
    process.emitWarning(`kept the old certificate, because the new one cannot be used: ${messageOf(error)}`);
  }
}

async function respond(site: Site, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, headers } = request;
  const [path = ""] = (request.url ?? "").split("?");
  if (path === "/healthz") return void response.end("ok");
  const origin = ownOrigin(headers, site.publicUrl);
  if (origin === undefined) return sendJson(response, 421, { message: "this is not the dashboard's host name" });
  const nonce = randomBytes(16).toString("base64url");
  response.setHeaders(new Map(Object.entries(securityHeaders(origin, nonce))));
  if (method === "POST" && path.startsWith("/auth/")) {
    if (headers.origin !== origin) return sendJson(response, 403, { message: "the request is from another origin" });
    if (!(Number(headers["content-length"]) <= signInBytesMax))
      return sendJson(response, 413, { message: `the request must state a length of at most ${signInBytesMax} bytes` });
    return sendJson(response, 200, await signIn(path, (await json(request)) as JsonObject, site.users, site.oidc));
  }
  if (method !== "GET" && method !== "HEAD") return sendJson(response, 405, { message: "method not allowed" });
  if (path.startsWith("/assets/")) return sendAsset(request, response, site.assets.get(path.slice("/assets/".length)));
  const signInMethod: SignInMethod = site.oidc !== undefined ? "oidc" : site.users.hasOwnCredentials ? "token" : "key";
  const page = site.assets.get("index.html")?.bytes.toString() ?? "";
  response.writeHead(200, { "content-type": "text/html; charset=utf-8", "cache-control": "no-store" });
  response.end(page.replace("{{nonce}}", nonce).replace("{{signInMethod}}", signInMethod));
}

/** The name of a file has a hash of its content. */
function sendAsset({ headers }: IncomingMessage, response: ServerResponse, asset: Asset | undefined): void {
  if (asset === undefined) return sendJson(response, 404, { message: "no such file; reload the page" });
  const isGzipped = /\bgzip\b/.test(headers["accept-encoding"] ?? "");
  response.writeHead(200, {
    "content-type": asset.type,
    "cache-control": "public, max-age=31536000, immutable",
    vary: "accept-encoding",
    ...(isGzipped && { "content-encoding": "gzip" }),
  });
  response.end(isGzipped ? asset.gzipped : asset.bytes);
}

function sendJson(response: ServerResponse, status: number, body: object): void {
  response
    .writeHead(status, { "content-type": "application/json", "cache-control": "no-store" })
    .end(JSON.stringify(body));
}
