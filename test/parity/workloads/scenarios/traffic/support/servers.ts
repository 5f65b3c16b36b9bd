// Servers inside the scenario's process, and Services without a selector that lead to them. They cost no pod, and a
// scenario decides every byte that they send.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer as createHttpServer, type IncomingMessage, type RequestListener } from "node:http";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import type { EndpointSlice, Service, ServiceSpec } from "@keelson/api";
import type { Context } from "../../../scenario.ts";

export type Address = { readonly host: string; readonly port: number };
export type Endpoint = Omit<EndpointSlice["endpoints"][number], "addresses">;

/** The address that nodes have for the machine on which scenarios run. */
export function hostAddress(t: Context): string {
  return t.nodes[0].address.replace(/\d+$/, "1");
}

/** Where an instance of a Service in kube-system listens. */
export function addOnAddress(t: Context, service: string, portName: string): Promise<Address> {
  const path = "/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices";
  return t.eventually(`an endpoint of ${service}`, async () => {
    const selected = `${path}?labelSelector=kubernetes.io/service-name=${service}`;
    const [slice] = (await t.api.call<{ items: readonly EndpointSlice[] }>("GET", selected)).items;
    const [host, port] = [slice?.endpoints[0]?.addresses[0], slice?.ports?.find(({ name }) => name === portName)?.port];
    return host !== undefined && port !== undefined && { host, port };
  });
}

/** Listens until the scenario ends, and returns the port. */
export async function listen(t: Context, server: Server): Promise<number> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => sockets.add(socket.on("error", () => undefined)));
  t.atEnd(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(0, hostAddress(t)), "listening");
  return (server.address() as AddressInfo).port;
}

export function serveHttp(t: Context, handler: RequestListener): Promise<number> {
  return listen(t, createHttpServer({ maxHeaderSize: 128 * 1024 }, handler));
}

/** Responds with `NAME TARGET`. */
export function serveName(t: Context, name: string): Promise<number> {
  return serveHttp(t, (request, response) => response.end(`${name} ${request.url}`));
}

/** Responds to each request with these bytes, and closes the connection. */
export function serveBytes(t: Context, answer: (path: string) => string): Promise<number> {
  const respond = (socket: Socket): unknown =>
    socket.once("data", (head) => socket.end(answer(head.toString().split(" ")[1] ?? ""), "latin1"));
  return listen(t, createServer(respond));
}

/** Answers every TCP segment with its name. */
export function serveTcp(t: Context, name: string): Promise<number> {
  return listen(
    t,
    createServer((socket) => socket.on("data", () => socket.write(name))),
  );
}

/** Answers every datagram with its name. */
export async function serveUdp(t: Context, name: string): Promise<number> {
  const socket = createSocket("udp4").on("message", (_, from) => socket.send(name, from.port, from.address));
  t.atEnd(() => socket.close());
  await once(socket.bind(0, hostAddress(t)), "listening");
  return socket.address().port;
}

export async function bodyOf(message: AsyncIterable<unknown> | IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of message) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** A Service with the TCP port 80, named `http`, unless `spec` says otherwise. */
export function createService(t: Context, name: string, spec: ServiceSpec = {}): Promise<Service> {
  return t.create({ kind: "Service", metadata: { name }, spec: { ports: [{ name: "http", port: 80 }], ...spec } });
}

type SliceOptions = Endpoint & { readonly name?: string; readonly protocol?: string };

/** Adds a server of this process to a Service, in a slice of its own. */
export function addEndpoint(
  t: Context,
  service: string,
  port: number,
  options: SliceOptions = {},
): Promise<EndpointSlice> {
  const { name = `${service}-${port}`, protocol = "TCP", ...endpoint } = options;
  return t.create({
    kind: "EndpointSlice",
    metadata: { name, labels: { "kubernetes.io/service-name": service } },
    addressType: "IPv4",
    ports: [{ name: "http", protocol, port }],
    endpoints: [{ addresses: [hostAddress(t)], ...endpoint }],
  });
}

export function setEndpoint(t: Context, slice: string, endpoint: Endpoint): Promise<EndpointSlice> {
  return t.patch("EndpointSlice", slice, { endpoints: [{ addresses: [hostAddress(t)], ...endpoint }] });
}

/** A Service that leads to these servers. */
export async function expose(t: Context, name: string, ...ports: readonly number[]): Promise<Service> {
  const service = await createService(t, name);
  for (const port of ports) await addEndpoint(t, name, port);
  return service;
}

export const terminating: Endpoint = { conditions: { ready: false, serving: true, terminating: true } };
export const notReady: Endpoint = { conditions: { ready: false, serving: false, terminating: false } };
