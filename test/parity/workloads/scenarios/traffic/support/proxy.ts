// Clients of the Service proxy, in the scenario's process. To a node they are clients from outside the cluster.
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { connect, type Socket } from "node:net";
import type { Service } from "@keelson/api";
import type { Context } from "../../../scenario.ts";
import { addEndpoint, type Address, createService, serveTcp } from "./servers.ts";
import { sentinelName } from "./settle.ts";

const answerMs = 2_000;
/** Understood by the pods' web server, and as good as anything else to the servers of `serveTcp`. */
export const request = "GET / HTTP/1.0\r\n\r\n";

/** Resolves when the proxies of both nodes have applied every earlier change of a Service or EndpointSlice. */
export async function proxiesSynced(t: Context): Promise<void> {
  const name = sentinelName();
  const service = await createService(t, name, { type: "NodePort" });
  await addEndpoint(t, name, await serveTcp(t, name));
  for (const node of [0, 1] as const)
    await t.eventually("the proxy", async () => (await ask(nodePort(t, service, node))) === name);
}

export function nodePort(t: Context, { spec }: Service, node: 0 | 1 = 0): Address {
  return { host: t.nodes[node].address, port: spec?.ports?.[0]?.nodePort ?? 0 };
}

/** Routes an address of a Service through a node, as a router in front of the cluster would. */
export async function routed(t: Context, host: string | undefined, node: 0 | 1 = 0): Promise<Address> {
  const { code, err } = await t.onHost(`ip route replace ${host} via ${t.nodes[node].address}`);
  if (code !== 0 || host === undefined) throw new Error(`no route to ${host}: ${err}`);
  t.atEnd(() => t.onHost(`ip route delete ${host}`));
  return { host, port: 80 };
}

/** The answer on a new TCP connection, or `refused` or `timeout`. */
export async function ask(address: Address, text = request): Promise<string> {
  const socket = connect(address);
  try {
    return await askOn(socket, text);
  } finally {
    socket.destroy();
  }
}

export function open(t: Context, address: Address): Socket {
  const socket = connect(address).on("error", () => undefined);
  t.atEnd(() => socket.destroy());
  return socket;
}

/** Of an HTTP response, only the body. */
export function askOn(socket: Socket, text = request): Promise<string> {
  return new Promise((resolve) => {
    let received = "";
    const done = (result: string): void => {
      clearTimeout(timer);
      socket.off("data", onData);
      resolve(result);
    };
    const onData = (chunk: Buffer): void => {
      received += chunk.toString();
      const body = received.startsWith("HTTP/") ? /\r?\n\r?\n(.+)\n/.exec(received)?.[1] : received;
      if (body !== undefined) done(body);
    };
    // The kernel connects at once, but a starved process runs its timers before it learns of that.
    const timer = setTimeout(() => setImmediate(() => socket.connecting && done("timeout")), answerMs);
    socket.setTimeout(10 * answerMs, () => done("timeout"));
    socket
      .on("data", onData)
      .once("error", () => done("refused"))
      .write(text);
  });
}

/** A UDP client that keeps its source port, and so its conntrack entry. */
export function udpFlow(t: Context, { host, port }: Address): () => Promise<string> {
  const socket: UdpSocket = createSocket("udp4");
  t.atEnd(() => socket.close());
  return () =>
    new Promise((resolve) => {
      // A starved process runs its timers before it reads an answer that has arrived.
      const timer = setTimeout(() => setImmediate(() => resolve("no answer")), 1_000);
      socket.removeAllListeners("message").once("message", (answer) => {
        clearTimeout(timer);
        resolve(answer.toString());
      });
      socket.send("?", port, host);
    });
}
