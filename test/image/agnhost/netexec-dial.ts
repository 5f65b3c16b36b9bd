// How netexec talks to another of its kind: requests over HTTP and UDP, and the UDP server that answers them.
import { createSocket } from "node:dgram";
import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { fatal, log } from "./go-text.ts";
import { get, hostPort, type Exchange } from "./http-routes.ts";

const UDP_TIMEOUT_MS = 5000;
/** More requests than this in one call are refused. */
const TRIES_MAX = 1000;

/** Asks `host` and `port` for `request`, `tries` times; answers with what came back. */
export async function dial({ response, query }: Exchange): Promise<void> {
  const [host, port, request] = ["host", "port", "request"].map((name) => query.get(name) ?? "") as [
    string,
    string,
    string,
  ];
  const protocol = (query.get("protocol") || "http").toLowerCase();
  const tries = Number(query.get("tries") || 1);
  const ask = protocol === "http" ? dialHttp : protocol === "udp" ? dialUdp : undefined;
  if (ask === undefined) return refuse(response, `unsupported protocol. ${protocol}`);
  if (request === "") return refuse(response, "request parameter not specified.");
  if (!(tries >= 1 && tries <= TRIES_MAX)) return refuse(response, "tries parameter is invalid.");

  const responses: string[] = [];
  const errors: string[] = [];
  for (let i = 0; i < tries; i++) {
    await ask(host, port, request).then(
      (text) => responses.push(text),
      (error: Error) => errors.push(error.message),
    );
  }
  response.end(JSON.stringify({ ...(responses.length > 0 && { responses }), ...(errors.length > 0 && { errors }) }));
}

function refuse(response: Exchange["response"], reason: string): void {
  response.writeHead(400).end(`${reason}\n`);
}

function dialHttp(host: string, port: string, request: string): Promise<string> {
  return get(`http://${host.includes(":") ? `[${host}]` : host}:${port}/${request}`);
}

function dialUdp(host: string, port: string, request: string): Promise<string> {
  const socket = createSocket(isIPv6(host) ? "udp6" : "udp4");
  return new Promise<string>((resolve, reject) => {
    socket.on("message", (message) => resolve(message.toString()));
    socket.on("error", reject);
    setTimeout(
      () => reject(new Error("reading from udp connection failed. err:'i/o timeout'")),
      UDP_TIMEOUT_MS,
    ).unref();
    // Connected, so that a port where nobody listens is an error at once.
    socket.connect(Number(port), host, (error?: Error) => {
      if (error === undefined || error === null) socket.send(request);
    });
  }).finally(() => socket.close());
}

/** Answers `hostname`, `echo TEXT` and `clientip`. */
export function serveUdp(address: string, port: number, ready: () => void): void {
  // The IPv6 wildcard takes IPv4 too.
  const socket = createSocket(address === "" || isIPv6(address) ? "udp6" : "udp4");
  socket.on("error", (error) =>
    fatal(`failed to create listener for UDP address ${address}:${port}: ${error.message}`),
  );
  socket.on("message", (message, caller) => {
    const answer = answerOf(message.toString().trim().toLowerCase(), hostPort(caller));
    if (answer === undefined) log(`Unknown UDP command received from ${hostPort(caller)}: ${message.toString()}`);
    else socket.send(answer, caller.port, caller.address);
  });
  socket.bind({ port, ...(address !== "" && { address }) }, () => {
    log(`Started UDP server on port ${address} ${port}`);
    ready();
  });
}

function answerOf(command: string, caller: string): string | undefined {
  if (command === "hostname") return hostname();
  if (command === "clientip") return caller;
  return command.startsWith("echo ") ? command.slice("echo ".length) : undefined;
}
