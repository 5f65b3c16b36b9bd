// Readiness of a process as seen from outside: an HTTP path that answers 200, or a port that accepts.
import { connect, createServer } from "node:net";
import { Agent, request } from "@keelson/adapters/node-http";
import type { Probe } from "./process-spec.ts";

/** The kernel accepts a connection however busy the process is. This allows for one lost SYN. */
const connectTimeoutMs = 1_500;
const answerTimeoutMs = 1_000;
const loopback = "127.0.0.1";
/** A new connection costs both processes more than the request. This outlasts the pause between two probes. */
const idleConnectionMs = 10_000;
const keptConnections = new Agent({ keepAlive: true, timeout: idleConnectionMs });

/** Resolves with whether the probe passed; never rejects. */
export function probe(target: Probe, timeoutMs = answerTimeoutMs): Promise<boolean> {
  switch (target.kind) {
    case "http":
      return httpGet(target, timeoutMs, keptConnections).then((body) => body !== undefined);
    case "tcp":
      return accepts({ host: loopback, port: target.port });
    case "socket":
      return accepts({ path: target.path });
  }
}

type HttpTarget = {
  readonly host?: string | undefined;
  readonly port: number;
  readonly path: string;
  readonly authorization?: string | undefined;
};

/** GETs `path`; the body of a 200 answer, else undefined. */
export function httpGet(
  target: HttpTarget,
  timeoutMs = answerTimeoutMs,
  agent: typeof keptConnections | false = false,
): Promise<string | undefined> {
  const { host = loopback, port, path, authorization } = target;
  const headers = authorization === undefined ? {} : { authorization };
  return new Promise((resolve) => {
    const call = request({ host, port, path, headers, timeout: timeoutMs, agent }, (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (chunk: string) => (body += chunk));
      response.on("end", () => resolve(response.statusCode === 200 ? body : undefined));
      response.on("error", () => resolve(undefined));
    });
    let hasTimedOut = false;
    call.on("timeout", () => {
      hasTimedOut = true;
      call.destroy();
    });
    // The server may have closed a kept connection while this process was not running.
    call.on("error", () => resolve(call.reusedSocket && !hasTimedOut ? httpGet(target, timeoutMs) : undefined));
    call.end();
  });
}

/** Whether a connection is accepted; never rejects. */
export function accepts(
  target: { readonly host: string; readonly port: number } | { readonly path: string },
): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ ...target, timeout: connectTimeoutMs });
    const finish = (result: boolean): void => {
      socket.destroy();
      resolve(result);
    };
    socket.on("connect", () => finish(true));
    // If this process was not scheduled meanwhile, the connection is there already, and its event comes first.
    socket.on("timeout", () => setImmediate(finish, false));
    socket.on("error", () => finish(false));
  });
}

/** True when nothing on this machine listens on `port`. */
export function portIsFree(port: number): Promise<boolean> {
  return portIsFreeAt(loopback, port);
}

/** The same for an address of this machine. */
function portIsFreeAt(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, host, () => server.close(() => resolve(true)));
  });
}
