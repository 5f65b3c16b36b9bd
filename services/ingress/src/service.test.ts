// Proves with real clients and servers that requests reach pods whole, and that none is lost while pods come and go.
import { once } from "node:events";
import { Agent, createServer, type IncomingMessage, request, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { text as readAll } from "node:stream/consumers";
import { createNodeClock, createNodeEntropy, createNodeHttpRelay } from "@keelson/adapters";
import { resources } from "@keelson/api";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { afterEach, expect, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { parseIngressConfig } from "./config.ts";
import { createIngressService, type IngressService } from "./service.ts";

const closers: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

const metadata = (name: string): { readonly name: string; readonly namespace: string } => ({
  name,
  namespace: "default",
});

async function start(
  flags: readonly string[] = [],
): Promise<{ readonly api: MemoryApi; readonly service: IngressService }> {
  const parsed = parseIngressConfig(["--kubeconfig=none", "--http-port=0", "--https-port=0", ...flags], {});
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const clock = createNodeClock();
  const api = createMemoryApi(clock);
  await api.create(resources.services, { metadata: metadata("web"), spec: { ports: [{ name: "http", port: 80 }] } });
  await api.create(resources.ingresses, {
    metadata: metadata("web"),
    spec: {
      ingressClassName: "keelson",
      rules: [
        {
          http: {
            paths: [{ path: "/app", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }],
          },
        },
      ],
    },
  });
  const service = createIngressService(
    {
      clock,
      entropy: createNodeEntropy(),
      scope: createScope("ingress", {
        clock,
        onFailure: (path, error) => {
          throw new Error(path, { cause: error });
        },
      }),
      telemetry: silentTelemetry,
      relay: createNodeHttpRelay(),
      client: api,
      instance: "one",
      defaultCertificate: undefined,
    },
    parsed.config,
  );
  await service.start();
  closers.push(() => service.stop());
  // The class is made by the service itself.
  await expect.poll(async () => (await send(service, { path: "/app" })).status).toBe(503);
  return { api, service };
}

/** A pod: a server and the EndpointSlice that says where it is. */
async function startPod(api: MemoryApi, name: string, server: Server): Promise<Server> {
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  await api.create(resources.endpointslices, {
    metadata: { ...metadata(name), labels: { "kubernetes.io/service-name": "web" } },
    addressType: "IPv4",
    endpoints: [{ addresses: ["127.0.0.1"], conditions: { ready: true } }],
    ports: [{ name: "http", port: (server.address() as AddressInfo).port }],
  });
  closers.push(async () => {
    const closed = server.listening ? once(server, "close") : undefined;
    server.close();
    server.closeAllConnections();
    await closed;
  });
  return server;
}

type Sent = { readonly method?: string; readonly path: string; readonly body?: string; readonly agent?: Agent };
type Answer = { readonly status: number; readonly headers: IncomingMessage["headers"]; readonly text: string };

async function send(service: IngressService, { method = "GET", path, body, agent }: Sent): Promise<Answer> {
  const port = Number(service.addresses.http.split(":").at(-1));
  const sent = request({ host: "127.0.0.1", port, method, path, ...(agent === undefined ? {} : { agent }) });
  sent.end(body);
  const [answer] = (await once(sent, "response")) as [IncomingMessage];
  return { status: answer.statusCode ?? 0, headers: answer.headers, text: await readAll(answer) };
}

test("a request reaches the pod with its body, and the answer comes back with its headers", async () => {
  const { api, service } = await start();
  const pod = createServer((incoming, response) => {
    void readAll(incoming).then((body) => {
      response.setHeader("set-cookie", ["a=1", "b=2"]);
      response
        .writeHead(201)
        .end(`${incoming.method} ${incoming.url} ${String(incoming.headers["x-forwarded-for"])} ${body}`);
    });
  });
  await startPod(api, "web-1", pod);
  await expect.poll(async () => (await send(service, { path: "/app" })).status).toBe(201);
  const answer = await send(service, { method: "POST", path: "/app/x?y=1", body: "hello" });
  expect(answer.text).toBe("POST /app/x?y=1 127.0.0.1 hello");
  expect(answer.headers["set-cookie"]).toEqual(["a=1", "b=2"]);
  expect(await send(service, { path: "/" })).toMatchObject({ status: 404, text: "404 page not found\n" });
});

test("a WebSocket is passed on, and a body that is too large is refused", async () => {
  const { api, service } = await start(["--body-bytes-max=1000"]);
  const pod = createServer((incoming) => incoming.resume());
  const echo = new WebSocketServer({ server: pod });
  echo.on("connection", (socket) => socket.on("message", (data) => socket.send(data)));
  await startPod(api, "web-1", pod);
  await expect
    .poll(async () => (await send(service, { path: "/app", method: "POST", body: "x".repeat(1001) })).status)
    .toBe(413);
  const socket = new WebSocket(`ws://${service.addresses.http}/app`);
  await once(socket, "open");
  socket.send("hello");
  const [data] = (await once(socket, "message")) as [Buffer];
  expect(data.toString()).toBe("hello");
  socket.close();
  await once(socket, "close");
});

test("pods are replaced one after another under load without a failed request", { timeout: 60_000 }, async () => {
  const { api, service } = await start();
  const pod = (): Server =>
    createServer((incoming, response) => {
      incoming.resume().on("end", () => response.end("ok"));
    });
  const pods = [await startPod(api, "web-1", pod()), await startPod(api, "web-2", pod())];
  await expect.poll(async () => (await send(service, { path: "/app" })).status).toBe(200);
  const agent = new Agent({ keepAlive: true, maxSockets: 8 });
  const failed: string[] = [];
  let [answered, posting, isClosing, isOver] = [0, 0, false, false];
  const get = async (): Promise<void> => note("GET", await send(service, { path: "/app", agent }));
  const post = async (): Promise<void> => {
    // Closing a listener resets the connections that were not yet accepted. The proxy cannot tell whether such a POST
    // was read, so none may be in flight.
    if (isClosing) return await new Promise<void>((resolve) => void setTimeout(resolve, 1));
    posting++;
    note("POST", await send(service, { path: "/app", method: "POST", agent, body: "b" }));
    posting--;
  };
  const note = (method: string, answer: { readonly status: number; readonly text: string }): void => {
    if (answer.status !== 200) failed.push(`${method} ${answer.status} ${answer.text}`);
    answered++;
  };
  const clients = Array.from({ length: 8 }, async (_, client) => {
    while (!isOver) await (client % 2 === 0 ? get() : post());
  });
  for (let round = 3; round < 7; round++) {
    const before = answered;
    pods.push(await startPod(api, `web-${round}`, pod()));
    isClosing = true;
    await expect.poll(() => posting).toBe(0);
    // A graceful shutdown: no new connections, idle ones are closed, and requests in flight complete.
    pods.shift()?.close();
    isClosing = false;
    await api.delete(resources.endpointslices, `default/web-${round - 2}`);
    await expect.poll(() => answered, { timeout: 15_000 }).toBeGreaterThan(before + 20);
  }
  isOver = true;
  await Promise.all(clients);
  agent.destroy();
  expect(failed).toEqual([]);
});

test("each Ingress says where it is served, and the service is reachable as Service ingress", async () => {
  const { api, service } = await start([
    "--advertise-address=127.0.0.1",
    "--external-ips=192.0.2.1,192.0.2.2",
    "--node-name=cp-1",
  ]);
  await expect.poll(() => service.notReady?.()).toEqual([]);
  const status = async (): Promise<unknown> => {
    const found = await api.get(resources.ingresses, "default/web");
    return found.ok && found.object.status?.loadBalancer?.ingress;
  };
  await expect.poll(status).toEqual([{ ip: "192.0.2.1" }, { ip: "192.0.2.2" }]);
  const found = await api.get(resources.services, "kube-system/ingress");
  expect(found.ok && found.object.spec?.externalIPs).toEqual(["192.0.2.1", "192.0.2.2"]);
  const endpoints = [{ hints: { forNodes: [{ name: "cp-1" }] } }];
  expect(await api.get(resources.endpointslices, "kube-system/ingress-one")).toMatchObject({ object: { endpoints } });
});

test("the address of an instance leaves the status with its EndpointSlice", async () => {
  const { api } = await start(["--advertise-address=127.0.0.1", "--external-ips=192.0.2.1"]);
  const status = async (): Promise<unknown> => {
    const found = await api.get(resources.ingresses, "default/web");
    return found.ok && found.object.status?.loadBalancer?.ingress?.map(({ ip }) => ip ?? "").toSorted();
  };
  const labels = { "kubernetes.io/service-name": "ingress", "endpointslice.kubernetes.io/managed-by": "keelson" };
  await api.create(resources.endpointslices, {
    metadata: { name: "ingress-two", namespace: "kube-system", labels },
    addressType: "IPv4",
    endpoints: [{ addresses: ["192.0.2.2"] }],
  });
  await expect.poll(status, { timeout: 10_000 }).toEqual(["192.0.2.1", "192.0.2.2"]);
  await api.delete(resources.endpointslices, "kube-system/ingress-two");
  await expect.poll(status, { timeout: 10_000 }).toEqual(["192.0.2.1"]);
});

test("the address of an earlier controller is replaced", async () => {
  const { api } = await start(["--advertise-address=127.0.0.1", "--external-ips=192.0.2.1"]);
  const patch = { status: { loadBalancer: { ingress: [{ ip: "198.51.100.7" }] } } };
  const options = { type: "merge", subresource: "status", fieldManager: "nginx-ingress-controller" } as const;
  expect(await api.patch(resources.ingresses, "default/web", patch, options)).toMatchObject({ object: patch });
  await expect
    .poll(() => api.get(resources.ingresses, "default/web"), { timeout: 10_000 })
    .toMatchObject({ object: { status: { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } } } });
});

test("an annotation that cannot be enforced closes the Ingress, with an Event", async () => {
  const { api, service } = await start();
  await startPod(
    api,
    "web-1",
    createServer((_, response) => response.end()),
  );
  const status = async (): Promise<number> => (await send(service, { path: "/app" })).status;
  await expect.poll(status).toBe(200);
  const annotations = { "nginx.ingress.kubernetes.io/auth-url": "http://auth" };
  await api.patch(resources.ingresses, "default/web", { metadata: { annotations } }, { type: "merge" });
  await expect.poll(status).toBe(503);
  await expect
    .poll(async () => JSON.stringify(await api.list(resources.events)))
    .toContain("auth-url is not supported");
});

test("an ExternalName leads to a Service of the cluster, but not to the host's loopback", async () => {
  const { api, service } = await start();
  const pod = await startPod(
    api,
    "web-1",
    createServer((_, response) => response.end()),
  );
  const cases = [
    ["cluster", "web.default.svc.cluster.local", 80, 200],
    ["name", "localhost", (pod.address() as AddressInfo).port, 502],
    ["address", "127.0.0.1", (pod.address() as AddressInfo).port, 503],
  ] as const;
  for (const [name, externalName, number, status] of cases) {
    await api.create(resources.services, { metadata: metadata(name), spec: { type: "ExternalName", externalName } });
    const paths = [{ path: `/${name}`, pathType: "Prefix", backend: { service: { name, port: { number } } } }];
    await api.create(resources.ingresses, { metadata: metadata(name), spec: { rules: [{ http: { paths } }] } });
    await expect.poll(async () => (await send(service, { path: `/${name}` })).status).toBe(status);
  }
});

test("a Secret of any type is a source of certificates, and nothing else of it is kept", async () => {
  const { api, service } = await start();
  const data = { "tls.crt": "YQ==", "tls.key": "Yg==" };
  await api.create(resources.secrets, { metadata: metadata("tls"), type: "Opaque", data: { ...data, more: "Yw==" } });
  await expect.poll(() => service.informers.of(resources.secrets).get("default/tls")?.data).toEqual(data);
});
