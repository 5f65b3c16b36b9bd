// Endpoints and EndpointSlices of a Service: their contents and their latency.
import assert from "node:assert/strict";
import type { V1Endpoints, V1EndpointSlice, V1Pod } from "@kubernetes/client-node";
import { isGone, replace, supportsOperations } from "../framework/api-operations.ts";
import { openWatch, type Watched } from "../framework/live-watch.ts";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";
import { labels, pods } from "../framework/workloads.ts";

const endpointSlices = "/apis/discovery.k8s.io/v1/namespaces/{namespace}/endpointslices";

/** Addresses with ports, as `10.0.0.1:80`, in order. */
type Places = readonly string[];

function placesOf(addresses: readonly string[], ports: readonly { readonly port?: number }[]): Places {
  return addresses.flatMap((address) => ports.map(({ port }) => `${address}:${port}`));
}

async function inEndpoints(context: TestContext, service: string): Promise<Places> {
  const { subsets = [] } = await context.read<V1Endpoints>(`endpoints/${service}`);
  return subsets
    .flatMap(({ addresses = [], ports = [] }) =>
      placesOf(
        addresses.map(({ ip }) => ip),
        ports,
      ),
    )
    .sort();
}

async function slicesOf(
  context: TestContext,
  service: string,
  path = endpointSlices,
): Promise<readonly V1EndpointSlice[]> {
  const selector = `labelSelector=kubernetes.io%2Fservice-name%3D${service}`;
  return (await context.read<{ items: V1EndpointSlice[] }>(`${path}?${selector}`)).items;
}

async function inSlices(context: TestContext, service: string): Promise<Places> {
  const slices = await slicesOf(context, service);
  return slices
    .flatMap(({ endpoints = [], ports = [] }) =>
      placesOf(
        endpoints.filter(({ conditions }) => conditions?.ready !== false).flatMap(({ addresses }) => addresses),
        ports,
      ),
    )
    .sort();
}

/** Waits until both kinds list exactly these addresses. */
async function leadsTo(context: TestContext, service: string, places: Places): Promise<void> {
  const wanted = [...places].sort().join();
  await context.eventually(`${service} to lead to ${wanted}`, async () => {
    const found = [await inEndpoints(context, service), await inSlices(context, service)];
    return found.every((each) => each.join() === wanted);
  });
}

async function createService(context: TestContext, name: string, spec: object): Promise<void> {
  await context.create("services", { metadata: { name }, spec });
}

function startPod(context: TestContext, name: string, containerPort: number): Promise<V1Pod> {
  const ports = [{ name: "example-name", containerPort }];
  return context.pod(
    { containers: [agnhost(context, ["pause"], { ports })] },
    { name, labels: { ...labels, pod: name } },
  );
}

const operations = supportsOperations({
  at: "api/v1",
  resource: "endpoints",
  object: { subsets: [{ addresses: [{ ip: "10.0.0.24" }], ports: [{ name: "http", port: 80 }] }] },
});

const SERVICES = 200;
const AT_A_TIME = 15;
const MEDIAN_LIMIT_MS = 20_000;
const TAIL_LIMIT_MS = 50_000;

export const tests: Tests = {
  "EndpointSlice should have Endpoints and EndpointSlices pointing to API Server": async (context) => {
    const { subsets = [] } = await context.read<V1Endpoints>("/api/v1/namespaces/default/endpoints/kubernetes");
    const known = subsets.flatMap(({ addresses = [] }) => addresses.map(({ ip }) => ip));
    assert.ok(known.length > 0);
    const slices = await slicesOf(context, "kubernetes", endpointSlices.replace("{namespace}", "default"));
    const inAll = slices.flatMap(({ endpoints = [] }) => endpoints.flatMap(({ addresses }) => addresses));
    assert.deepEqual(inAll.sort(), known.sort());
  },

  "EndpointSlice should create and delete Endpoints and EndpointSlices for a Service with a selector specified": async (
    context,
  ) => {
    await createService(context, "empty", { selector: { nobody: "yes" }, ports: [{ name: "example", port: 80 }] });
    const hasBoth = async (): Promise<boolean> =>
      !(await isGone(context, "endpoints/empty")) && (await slicesOf(context, "empty")).length === 1;
    await context.eventually("Endpoints and a slice", hasBoth);
    await leadsTo(context, "empty", []);
    await context.remove("services/empty");
    await context.eventually("both to be gone", async () => {
      return (await isGone(context, "endpoints/empty")) && (await slicesOf(context, "empty")).length === 0;
    });
  },

  "EndpointSlice should create Endpoints and EndpointSlices for Pods matching a Service": async (context) => {
    await startPod(context, "one", 3000);
    await startPod(context, "two", 3001);
    // The port is looked up by its name in each pod.
    await createService(context, "both", { selector: labels, ports: [{ port: 80, targetPort: "example-name" }] });
    await createService(context, "second", { selector: { pod: "two" }, ports: [{ port: 80, targetPort: 3001 }] });
    await createService(context, "nobody", { selector: { pod: "three" }, ports: [{ port: 80, targetPort: 8080 }] });
    const running = await pods(context, 2);
    const [one, two] = ["one", "two"].map(
      (name) => running.find(({ metadata }) => metadata?.name === name)?.status?.podIP,
    );
    await leadsTo(context, "both", [`${one}:3000`, `${two}:3001`]);
    await leadsTo(context, "second", [`${two}:3001`]);
    await leadsTo(context, "nobody", []);
    const endpoint = (await slicesOf(context, "second"))[0]?.endpoints?.[0];
    assert.equal(endpoint?.targetRef?.name, "two");
    assert.equal(endpoint.nodeName, running.find(({ metadata }) => metadata?.name === "two")?.spec?.nodeName);
    await context.remove("pods/two");
    await leadsTo(context, "both", [`${one}:3000`]);
  },

  "EndpointSliceMirroring should mirror a custom Endpoints resource through create update and delete": async (
    context,
  ) => {
    await createService(context, "custom", { ports: [{ name: "example", port: 80 }] });
    const subset = (ip: string, port: number) => ({
      subsets: [{ addresses: [{ ip }], ports: [{ name: "example", port }] }],
    });
    await context.create("endpoints", { metadata: { name: "custom" }, ...subset("10.1.2.3", 80) });
    await leadsTo(context, "custom", ["10.1.2.3:80"]);
    await replace<V1Endpoints>(context, "/api/v1/namespaces/{namespace}/endpoints/custom", (old) => ({
      ...old,
      ...subset("10.2.3.4", 9090),
    }));
    await leadsTo(context, "custom", ["10.2.3.4:9090"]);
    await context.remove("endpoints/custom");
    await context.eventually("the slice to be gone", async () => (await slicesOf(context, "custom")).length === 0);
  },

  "Services should test the lifecycle of an Endpoint": async (context) => {
    await operations(context);
    await context.create("endpoints", { metadata: { name: "by-hand" } });
    await context.patch("endpoints/by-hand", {
      subsets: [{ addresses: [{ ip: "10.0.0.25" }], ports: [{ name: "http-test", port: 8080 }] }],
    });
    assert.deepEqual(await inEndpoints(context, "by-hand"), ["10.0.0.25:8080"]);
  },

  "Service endpoints latency should not be very high": async (context) => {
    await startPod(context, "one", 80);
    await context.podUntil("one", "the pod to be ready", isReady);
    const watch = await openWatch<V1Endpoints & Watched>(context, "endpoints");
    const arrivals = new Map<string, () => void>();
    const follow = async (): Promise<void> => {
      const seen = new Set<string>();
      while (seen.size < SERVICES) {
        const { object } = await watch.next();
        const arrive = arrivals.get(object.metadata.name);
        if (arrive === undefined || object.subsets?.[0]?.addresses === undefined) continue;
        seen.add(object.metadata.name);
        arrive();
      }
    };
    const names = Array.from({ length: SERVICES }, (_, i) => `latency-${i}`);
    const times: number[] = [];
    const work = async (): Promise<void> => {
      for (let name = names.shift(); name !== undefined; name = names.shift()) {
        const started = performance.now();
        const arrival = new Promise<void>((resolve) => arrivals.set(name as string, resolve));
        await createService(context, name, { selector: labels, ports: [{ port: 80 }] });
        await arrival;
        times.push(performance.now() - started);
      }
    };
    await Promise.all([follow(), ...Array.from({ length: AT_A_TIME }, work)]);
    times.sort((a, b) => a - b);
    assert.equal(times.length, SERVICES);
    assert.ok((times[SERVICES / 2] as number) < MEDIAN_LIMIT_MS, `half of them took ${times[SERVICES / 2]} ms`);
    assert.ok((times[SERVICES - 3] as number) < TAIL_LIMIT_MS, `the slowest took ${times[SERVICES - 3]} ms`);
  },
};
