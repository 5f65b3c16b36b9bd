// A server to test networks with: it says who calls, dials others, and runs commands, over HTTP and UDP.
import { exec } from "node:child_process";
import { readFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { hostname } from "node:os";
import { parseFlags } from "./flags.ts";
import { fatal, log, parseDuration } from "./go-text.ts";
import { callerOf, listening, route, serveHttp, type Exchange, type Routes } from "./http-routes.ts";
import { dial, serveUdp } from "./netexec-dial.ts";

/** What the server knows of itself. */
type State = { udpServes: boolean; ending: boolean };

export async function run(args: readonly string[]): Promise<void> {
  const { flags } = parseFlags(args, {
    "http-port": 8080,
    "udp-port": 8081,
    "sctp-port": -1,
    "tls-cert-file": "",
    "tls-private-key-file": "",
    "http-override": "",
    "udp-listen-addresses": "",
    "delay-shutdown": 0,
  });
  if (flags["sctp-port"] !== -1) fatal("SCTP is not supported");
  const state: State = { udpServes: false, ending: false };
  process.removeAllListeners("SIGTERM").on("SIGTERM", () => {
    state.ending = true;
    setTimeout(() => process.exit(0), flags["delay-shutdown"] * 1000);
  });

  const routes = overridden(routesOf(state), flags["http-override"]);
  log(`Started HTTP server on port ${flags["http-port"]}`);
  if (flags["tls-cert-file"] === "") serveHttp(flags["http-port"], routes);
  else await serveHttps(flags["http-port"], route(routes), [flags["tls-cert-file"], flags["tls-private-key-file"]]);

  if (flags["udp-port"] === -1) return;
  for (const address of new Set(flags["udp-listen-addresses"].split(",")))
    serveUdp(address, flags["udp-port"], () => (state.udpServes = true));
}

async function serveHttps(port: number, listener: RequestListener, [cert, key]: [string, string]): Promise<void> {
  const { createServer } = await import("node:https");
  listening(createServer({ cert: readFileSync(cert), key: readFileSync(key) }, listener), port);
}

/** With an override every request is answered as if it had asked for that path. */
function overridden(routes: Routes, target: string): Routes {
  if (target === "") return routes;
  const url = new URL(target, "http://localhost");
  const handle = routes[url.pathname] ?? (routes["/"] as Routes[string]);
  return { "/": (exchange) => handle({ ...exchange, query: url.searchParams, path: url.pathname }) };
}

function routesOf(state: State): Routes {
  const sayHostname = ({ response }: Exchange): unknown => response.end(hostname());
  return {
    "/": ({ response }) => response.end(`NOW: ${new Date().toISOString()}`),
    "/clientip": ({ request, response }) => response.end(callerOf(request)),
    "/serverport": ({ request, response }) => response.end(String(request.socket.localPort)),
    "/header": ({ request, response, query }) => {
      const key = query.get("key") ?? "";
      response.end(
        key === "" ? JSON.stringify(request.headersDistinct) : String(request.headers[key.toLowerCase()] ?? ""),
      );
    },
    "/dial": dial,
    "/echo": ({ response, query }) => response.writeHead(Number(query.get("code") ?? 200)).end(query.get("msg") ?? ""),
    "/exit": exit,
    "/healthz": ({ response }) => response.writeHead(state.udpServes ? 200 : 412).end(),
    "/readyz": ({ response }) => {
      if (state.ending) response.writeHead(503).end("shutting down");
      else if (state.udpServes) response.end("ok");
      else response.writeHead(412).end();
    },
    "/hostname": sayHostname,
    "/hostName": sayHostname,
    "/redirect": ({ response, query }) =>
      response.writeHead(Number(query.get("code") ?? 302), { location: query.get("location") ?? "" }).end(),
    "/shell": shell,
    "/shutdown": () => process.exit(0),
  };
}

/** `code`, after `wait`; `timeout` is what open connections get. */
function exit({ request, response, query }: Exchange): void {
  const [waitMs, timeoutMs] = ["wait", "timeout"].map((name) => parseDuration(query.get(name) ?? "0"));
  const code = Number(query.get("code") ?? 0);
  if (waitMs === undefined || timeoutMs === undefined || !Number.isInteger(code)) {
    response.end("'wait' and 'timeout' must be golang durations, 'code' an integer [0-127]\n");
    return;
  }
  log(`Will begin shutdown in ${waitMs} ms, then will exit with ${code}`);
  setTimeout(() => {
    if (timeoutMs === 0) process.exit(code);
    response.end();
    setTimeout(() => process.exit(code), timeoutMs);
    request.socket.once("close", () => process.exit(code));
  }, waitMs);
}

function shell({ response, query }: Exchange): void {
  const command = query.get("shellCommand") || query.get("cmd") || "";
  // One stream, in the order in which it was written.
  exec(`exec 2>&1; ${command}`, { shell: "/bin/sh" }, (error, output) => {
    const answer = {
      ...(output === "" ? {} : { output }),
      ...(error === null ? {} : { error: `exit status ${error.code ?? 1}` }),
    };
    response.end(JSON.stringify(answer));
  });
}
