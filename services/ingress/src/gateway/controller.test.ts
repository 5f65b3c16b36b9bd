// Proves with real sockets that a Gateway gets its Service, serves requests, and follows changes, restarts and losses.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createNodeClock, createNodeEntropy, createNodeHttpRelay } from "@keelson/adapters";
import { type EndpointSlice, type ObjectLike, resources, type ResourceType } from "@keelson/api";
import { AppError } from "@keelson/base";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseIngressConfig } from "../config.ts";
import { createIngressService, type IngressService } from "../service.ts";
import { gatewayGroup, gateways, routeTypes } from "./api.ts";

vi.setConfig({ testTimeout: 60_000 });
const clock = createNodeClock();
const poll = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 20_000 });
const merge = { type: "merge" } as const;
const metadata = (name: string) => ({ name, namespace: "default" });

async function startIngress(api: MemoryApi, instance: string, telemetry = silentTelemetry): Promise<IngressService> {
  const parsed = parseIngressConfig(
    ["--kubeconfig=none", "--http-port=0", "--https-port=0", "--advertise-address=127.0.0.1"],
    {},
  );
  if (!parsed.ok) throw new Error(parsed.problems.join());
  const scope = createScope("ingress", {
    clock,
    onFailure: (path, error) => expect.unreachable(`${path}: ${String(error)}`),
  });
  const [relay, entropy] = [createNodeHttpRelay(), createNodeEntropy()];
  const service = createIngressService(
    { clock, entropy, scope, telemetry, relay, client: api, instance, defaultCertificate: undefined },
    parsed.config,
  );
  await service.start();
  onTestFinished(() => (scope.stopped ? undefined : service.stop()));
  return service;
}

async function installDefinitions(api: MemoryApi): Promise<void> {
  for (const plural of ["gateways", "httproutes", "referencegrants"])
    await api.create(resources.customresourcedefinitions, {
      metadata: { name: `${plural}.${gatewayGroup}` },
      spec: { group: gatewayGroup, names: { plural, kind: plural }, scope: "Namespaced", versions: [] },
      status: { conditions: [{ type: "Established", status: "True" }] },
    });
}

/** A Gateway with a route to a pod that echoes a header. */
async function createSite(api: MemoryApi): Promise<void> {
  const pod = createServer(({ headers }, response) => response.end(`added: ${String(headers["x-added"])}`));
  await new Promise<void>((resolve) => void pod.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void pod.close());
  await api.create(resources.services, { metadata: metadata("web"), spec: { ports: [{ port: 80 }] } });
  await api.create(resources.endpointslices, {
    metadata: { ...metadata("web"), labels: { "kubernetes.io/service-name": "web" } },
    addressType: "IPv4",
    endpoints: [{ addresses: ["127.0.0.1"] }],
    ports: [{ port: (pod.address() as AddressInfo).port }],
  });
  const listeners = [{ name: "http", port: 80, protocol: "HTTP" }];
  const infrastructure = { annotations: { pool: "a" } };
  await api.create(gateways, {
    metadata: metadata("gw"),
    spec: { gatewayClassName: "keelson", listeners, infrastructure },
  });
  const filters = [
    { type: "RequestHeaderModifier", requestHeaderModifier: { add: [{ name: "X-Added", value: "yes" }] } },
  ];
  const rules = [{ filters, backendRefs: [{ name: "web", port: 80 }] }];
  await api.create(routeTypes.HTTPRoute, { metadata: metadata("web"), spec: { parentRefs: [{ name: "gw" }], rules } });
}

async function read<T extends ObjectLike>(api: MemoryApi, type: ResourceType<T>, name: string): Promise<T | undefined> {
  const got = await api.get(type, `default/${name}`);
  return got.ok ? got.object : undefined;
}

async function slicesOf(api: MemoryApi): Promise<readonly EndpointSlice[]> {
  const listed = await api.list(resources.endpointslices);
  return listed.ok ? listed.object.items.filter(({ metadata: { name } }) => name?.startsWith("gw-gateway-")) : [];
}

const programmed = async (api: MemoryApi): Promise<string | undefined> =>
  (await read(api, gateways, "gw"))?.status?.conditions?.find(({ type }) => type === "Programmed")?.reason;

test("a Gateway is served from when the CRDs are installed until they are deleted", async () => {
  const api = createMemoryApi(clock);
  await createSite(api);
  await startIngress(api, "one");
  await poll(async () => api.served.get("watch customresourcedefinitions.apiextensions.k8s.io")).toBe(3);
  expect([...api.served.keys()].filter((call) => call.startsWith("list") && call.includes(gatewayGroup))).toEqual([]);

  await installDefinitions(api);
  await poll(() => programmed(api)).toBe("AddressNotAssigned");
  const status = { loadBalancer: { ingress: [{ ip: "192.0.2.7" }] } };
  await api.patch(resources.services, "default/gw-gateway", { status }, { ...merge, subresource: "status" });
  await poll(() => programmed(api)).toBe("Programmed");
  expect((await read(api, gateways, "gw"))?.status?.addresses).toEqual([{ type: "IPAddress", value: "192.0.2.7" }]);
  const url = `http://127.0.0.1:${(await slicesOf(api))[0]?.ports?.[0]?.port}/`;
  expect(await (await fetch(url)).text()).toBe("added: yes");

  await api.delete(resources.services, "default/web");
  await poll(async () => (await fetch(url)).status).toBe(500);

  await api.patch(resources.services, "default/gw-gateway", { metadata: { annotations: { foreign: "kept" } } }, merge);
  await api.patch(gateways, "default/gw", { spec: { infrastructure: null } }, merge);
  const annotations = async () => (await read(api, resources.services, "gw-gateway"))?.metadata.annotations;
  await poll(annotations).not.toHaveProperty("pool");
  expect(await annotations()).toHaveProperty("foreign");

  await api.delete(resources.customresourcedefinitions, `gateways.${gatewayGroup}`);
  await poll(() =>
    fetch(url).then(
      () => "open",
      () => "closed",
    ),
  ).toBe("closed");
});

test("the endpoints of an instance go when it stops, or when it is lost", async () => {
  const api = createMemoryApi(clock);
  await Promise.all([installDefinitions(api), createSite(api)]);
  const [, second] = [await startIngress(api, "one"), await startIngress(api, "two")];
  await poll(() => slicesOf(api)).toHaveLength(2);
  const [template = expect.unreachable()] = await slicesOf(api);
  const annotations = { "keelson.dev/ingress-instance": "127.0.0.9:80" };
  await api.create(resources.endpointslices, {
    ...template,
    metadata: { ...metadata("gw-gateway-lost"), labels: template.metadata.labels, annotations },
  });
  await poll(() => slicesOf(api)).toHaveLength(2);
  await second.stop();
  expect(await slicesOf(api)).toHaveLength(1);
});

test("another's Service of the same name is left alone", async () => {
  const api = createMemoryApi(clock);
  await Promise.all([installDefinitions(api), createSite(api)]);
  await api.create(resources.services, { metadata: metadata("gw-gateway"), spec: { ports: [{ port: 1 }] } });
  await startIngress(api, "one");
  await poll(() => programmed(api)).toBe("NoResources");
  expect((await read(api, resources.services, "gw-gateway"))?.spec?.ports).toMatchObject([{ port: 1 }]);
  expect(await slicesOf(api)).toEqual([]);
  await api.delete(resources.services, "default/gw-gateway");
  await poll(() => programmed(api)).toBe("AddressNotAssigned");
});

test("a write names the change that caused it, and is logged if it gets no response", async () => {
  const api = createMemoryApi(clock);
  await Promise.all([installDefinitions(api), createSite(api)]);
  const parentRevision = Number((await read(api, gateways, "gw"))?.metadata.resourceVersion);
  const create = vi.spyOn(api, "create");
  api.fault = (verb, { kind }) =>
    verb === "create" && kind === "Service" ? new AppError("api.unreachable", "no route") : undefined;
  const log = vi.fn<typeof silentTelemetry.logger.log>();
  await startIngress(api, "one", { ...silentTelemetry, logger: { ...silentTelemetry.logger, log } });
  const lost = { kind: "Service", key: "default/gw-gateway", reason: "no route" };
  await poll(async () => log.mock.calls).toContainEqual(["warn", "a write got no response", lost]);
  const [, , options] = create.mock.calls.find(([, object]) => object.metadata?.name === "gw-gateway") ?? [];
  expect(options?.cause).toEqual({ why: "the Gateway has no Service", parentRevision });
});
