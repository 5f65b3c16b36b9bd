// Makes single attempts of each kind of call.
import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { request as httpRequest } from "node:http";
import { type ClientHttp2Session, connect as connectHttp2, constants } from "node:http2";
import { connect } from "node:net";
import { createSecureContext } from "node:tls";
import { attemptLimitMs, type Call, heldPath, signerOf } from "./probe.ts";

const apiPort = 6443;
/** With five pods, all of this many flows miss a given one once in 7,500 tries. */
const flowsMax = 40;

type ApiCall = Extract<Call, { kind: "api" }>;

export type Caller = {
  /** Resolves with the node that answered. Rejects on a failure, at the latest soon after `attemptLimitMs`. */
  readonly attempt: () => Promise<string>;
  readonly close?: () => void;
};

/** Resolves with undefined if the call must be tied to a node's pod, and no port or flow leads there at present. */
export async function openCaller(call: Call): Promise<Caller | undefined> {
  switch (call.kind) {
    case "http":
      return { attempt: () => get(call) };
    case "headless":
      return openHeadlessCaller(call);
    case "dns":
      return { attempt: () => resolveName(call.name).then(() => "") };
    case "affinity":
      return firstAnsweredOn(
        call.node,
        call.ports.map((port) => ({ attempt: () => get({ host: call.host, port }) })),
      );
    case "udp-flow":
      return firstAnsweredOn(
        call.node,
        Array.from({ length: flowsMax }, () => openFlow(call)),
      );
    case "held":
      return firstAnsweredOn(
        call.node,
        Array.from({ length: flowsMax }, () => hold(call.host)),
      );
    case "api":
      return openApiCaller(call);
  }
}

/** Tries each caller once, and closes all but the chosen one. */
async function firstAnsweredOn(node: string, callers: readonly Caller[]): Promise<Caller | undefined> {
  const nodes = await Promise.all(callers.map(({ attempt }) => attempt().catch(() => "")));
  const chosen = callers[nodes.indexOf(node)];
  for (const caller of callers) if (caller !== chosen) caller.close?.();
  return chosen;
}

/** Uses a plain socket, because the probes share the CPUs with the cluster, and Node's HTTP client costs more of them. */
function get({ host, port, hostHeader = host }: Omit<Extract<Call, { kind: "http" }>, "kind">): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let state = "connecting";
  let answer = "";
  const fail = (why: string): void => reject(new Error(`${why} (${state})`));
  const limit = setTimeout(fail, attemptLimitMs, "no answer");
  const socket = connect({ host, port }, () => {
    state = "connected";
    // With keep-alive the client closes first. Otherwise the pod would keep the connection in TIME_WAIT for longer than the
    // nodes remember it, and a node could masquerade a new connection to the same port.
    socket.write(`GET / HTTP/1.1\r\nHost: ${hostHeader}\r\nConnection: keep-alive\r\n\r\n`);
  });
  socket.on("error", ({ message }) => fail(message)).on("end", () => fail("the server closed the connection"));
  socket.on("data", (chunk) => {
    answer += String(chunk);
    if (answer.includes("\r\n") && !answer.startsWith("HTTP/1.1 200 ")) fail(JSON.stringify(answer.slice(0, 300)));
    else if (signerOf(answer) !== "") resolve(signerOf(answer));
  });
  return promise.finally(() => {
    clearTimeout(limit);
    socket.destroy();
  });
}

/** Uses HTTP/2, as client-go does. With HTTP/1.1, each attempt that is given up would cost the API server a new TLS handshake. */
function openApiCaller(call: ApiCall): Caller {
  const secureContext = createSecureContext(call.credentials);
  // A session's error reaches its streams.
  const open = (): ClientHttp2Session =>
    connectHttp2(`https://${call.host}:${apiPort}`, { secureContext }).on("error", () => undefined);
  let kept: ClientHttp2Session | undefined;
  return {
    attempt: () => {
      const session = kept === undefined || kept.closed || kept.destroyed ? open() : kept;
      if (call.keepAlive) kept = session;
      return callApi(session, call).finally(() => call.keepAlive || session.destroy());
    },
    close: () => kept?.destroy(),
  };
}

/** A webhook's signature arrives in the header Warning. */
function callApi(session: ClientHttp2Session, { path, body }: ApiCall): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const fail = (why: string): void => reject(new Error(`${why} (${session.connecting ? "connecting" : "connected"})`));
  const limit = setTimeout(fail, attemptLimitMs, "no answer");
  const method = body === undefined ? "GET" : "POST";
  const stream = session.request({ ":method": method, ":path": path, "content-type": "application/json" });
  if (body !== undefined) stream.end(body);
  stream.on("error", ({ message }: Error) => fail(message));
  stream.on("response", ({ ":status": status = 0, warning }) => {
    let answer = "";
    stream.on("data", (chunk) => (answer += String(chunk)));
    stream.on("end", () => {
      if (stream.rstCode) fail(`the stream was reset with code ${stream.rstCode}`);
      else if (status < 300) resolve(signerOf(`${warning} ${answer}`));
      else fail(`status ${status}: ${answer.slice(0, 200)}`);
    });
  });
  return promise.finally(() => {
    clearTimeout(limit);
    stream.close(constants.NGHTTP2_CANCEL);
  });
}

function resolveName(name: string): Promise<string[]> {
  return new Resolver({ timeout: attemptLimitMs, tries: 1 }).resolve4(name);
}

/** Takes the addresses of the answers in turn. */
function openHeadlessCaller({ name, port, members = 1 }: Extract<Call, { kind: "headless" }>): Caller {
  let turn = 0;
  return {
    attempt: async () => {
      const addresses = (await resolveName(name)).toSorted();
      if (addresses.length < members) throw new Error(`the answer has only ${addresses.join(", ")}`);
      return get({ host: addresses[turn++ % addresses.length] ?? "", port });
    },
  };
}

function hold(host: string): Caller {
  const request = httpRequest({ host, path: heldPath, agent: false }).end();
  const node = new Promise<string>((resolve, reject) => {
    request.on("error", reject);
    request.on("response", (response) => response.on("data", (chunk) => resolve(signerOf(String(chunk)))));
    setTimeout(reject, attemptLimitMs, new Error("no answer"));
  });
  return {
    attempt: () => (request.socket?.destroyed === true ? Promise.reject(new Error("the connection was cut")) : node),
    close: () => request.destroy(),
  };
}

function openFlow({ host, port }: Extract<Call, { kind: "udp-flow" }>): Caller {
  const waiting = new Map<string, (node: string) => void>();
  const socket = createSocket("udp4", (datagram) => {
    const [number = "", answer = ""] = datagram.toString().split(" ");
    waiting.get(number)?.(signerOf(answer));
  });
  let sent = 0;
  return {
    attempt: () =>
      new Promise((resolve, reject) => {
        const number = String(++sent);
        waiting.set(number, resolve);
        setTimeout(() => {
          waiting.delete(number);
          reject(new Error("no answer"));
        }, attemptLimitMs);
        socket.send(number, port, host, (error) => error && reject(error));
      }),
    close: () => socket.close(),
  };
}
