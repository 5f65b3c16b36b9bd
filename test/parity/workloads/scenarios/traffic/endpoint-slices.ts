// The EndpointSlices and Endpoints that the controllers write.
import type { EndpointSlice } from "@keelson/api";
import { sh } from "../../manifests.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { webPod, webServer } from "./support/pods.ts";
import { createService } from "./support/servers.ts";

const selector = { app: "web" };

function summary({ metadata, addressType, ports, endpoints }: EndpointSlice): object {
  return {
    labels: metadata.labels,
    owner: metadata.ownerReferences?.map(({ kind, name }) => `${kind} ${name}`),
    addressType,
    ports: ports ?? [],
    endpoints: (endpoints ?? []).map(({ targetRef, ...endpoint }) => ({ ...endpoint, pod: targetRef?.name })),
  };
}

async function observeSlices(
  t: Context,
  name: string,
  isAwaited: (slices: readonly EndpointSlice[]) => unknown,
): Promise<void> {
  const slices = await t.untilAll("EndpointSlice", isAwaited);
  t.observe(name, slices.toSorted((a, b) => a.addressType.localeCompare(b.addressType)).map(summary));
}

const hasEndpoint = ([slice]: readonly EndpointSlice[]): unknown => slice?.endpoints?.length;
const isReady =
  (ready: boolean) =>
  ([slice]: readonly EndpointSlice[]): boolean =>
    slice?.endpoints?.[0]?.conditions?.ready === ready;
const addresses = (count: number): object[] =>
  Array.from({ length: count }, (_, at) => ({ ip: `198.18.${at >> 8}.${at & 255}` }));
const endpointCount = (slices: readonly EndpointSlice[]): number =>
  slices.flatMap(({ endpoints }) => endpoints ?? []).length;

export const scenarios: readonly Scenario[] = [
  {
    name: "endpoint slices: a Service without pods has a placeholder, which follows its labels and comes back",
    run: async (t) => {
      await createService(t, "web", { selector, clusterIP: "None" });
      await observeSlices(t, "created", ({ length }) => length);
      await t.patch("Service", "web", { metadata: { labels: { team: "a", "kubernetes.io/service-name": "other" } } });
      await observeSlices(t, "labelled", ([slice]) => slice?.metadata.labels?.["team"]);
      const name = (await t.list("EndpointSlice"))[0]?.metadata.name ?? "";
      await t.delete("EndpointSlice", name);
      await observeSlices(t, "deleted", (slices) => slices.length === 1 && slices[0]?.metadata.name !== name);
    },
  },
  {
    name: "endpoint slices: ports, hostname and readiness of a pod",
    fields: ["Service.spec.ports.appProtocol", "Service.spec.publishNotReadyAddresses"],
    run: async (t) => {
      const container = webServer([80], {
        ports: [{ name: "web", containerPort: 80 }],
        readinessProbe: { exec: sh("[ ! -e /tmp/down ]"), periodSeconds: 1, failureThreshold: 1, timeoutSeconds: 10 },
      });
      await webPod(t, "p", { nodeName: "node-1", hostname: "first", subdomain: "web", containers: [container] });
      const ports = [
        { name: "named", port: 1, targetPort: "web", appProtocol: "http" },
        { name: "missing", port: 2, targetPort: "absent" },
        { name: "udp", port: 3, protocol: "UDP" },
      ];
      await createService(t, "web", { selector, ports });
      await observeSlices(t, "ready", isReady(true));
      await t.sh("p", "touch /tmp/down");
      await observeSlices(t, "not ready", isReady(false));
      const { subsets, metadata } = await t.until(
        "Endpoints",
        "web",
        (endpoints) => endpoints.subsets?.[0]?.notReadyAddresses,
      );
      t.observe("Endpoints", {
        subsets: subsets?.map((one) => ({ ...one, ports: one.ports?.toSorted((a, b) => a.port - b.port) })),
        labels: metadata.labels,
      });
      await t.patch("Service", "web", { spec: { publishNotReadyAddresses: true } });
      await observeSlices(t, "published anyway", isReady(true));
    },
  },
  {
    name: "endpoint slices: a headless Service without ports, and a pod that loses its label",
    run: async (t) => {
      await webPod(t, "p", { nodeName: "node-2" });
      await createService(t, "web", { selector, clusterIP: "None", ports: [] });
      await observeSlices(t, "selected", hasEndpoint);
      t.observe("Endpoints", (await t.until("Endpoints", "web", ({ subsets }) => subsets)).subsets);
      await t.patch("Pod", "p", { metadata: { labels: { app: "other" } } });
      await observeSlices(t, "not selected", (slices) => slices.length === 1 && endpointCount(slices) === 0);
    },
  },
  {
    name: "endpoint slices: Endpoints of a Service without a selector are mirrored",
    run: async (t) => {
      await createService(t, "web");
      const subset = {
        addresses: [{ ip: "198.18.0.1", hostname: "a" }, { ip: "2001:db8::1" }],
        notReadyAddresses: [{ ip: "198.18.0.2" }],
        ports: [{ name: "http", port: 8_080, appProtocol: "http" }],
      };
      await t.create({ kind: "Endpoints", metadata: { name: "web", labels: { team: "a" } }, subsets: [subset] });
      const sorted = (slice: EndpointSlice): EndpointSlice => ({
        ...slice,
        endpoints: slice.endpoints.toSorted((a, b) => a.addresses.join().localeCompare(b.addresses.join())),
      });
      const slices = await t.untilAll("EndpointSlice", (all) => endpointCount(all) === 3);
      t.observe(
        "mirrored",
        slices
          .toSorted((a, b) => a.addressType.localeCompare(b.addressType))
          .map(sorted)
          .map(summary),
      );
      await t.patch("Endpoints", "web", {
        metadata: { labels: { "endpointslice.kubernetes.io/skip-mirror": "true" } },
      });
      await observeSlices(t, "skipped", ({ length }) => length === 0);
    },
  },
  {
    name: "endpoint slices: 250 addresses are all mirrored",
    run: async (t) => {
      await createService(t, "web");
      await t.create({
        kind: "Endpoints",
        metadata: { name: "web" },
        subsets: [{ addresses: addresses(250), ports: [{ name: "http", port: 80 }] }],
      });
      t.observe("endpoints", endpointCount(await t.untilAll("EndpointSlice", hasEndpoint)));
    },
  },
  {
    name: "endpoint slices: deleting a Service deletes Endpoints that a user wrote",
    run: async (t) => {
      await createService(t, "web");
      await t.create({
        kind: "Endpoints",
        metadata: { name: "web" },
        subsets: [{ addresses: addresses(1), ports: [{ name: "http", port: 80 }] }],
      });
      await t.untilAll("EndpointSlice", hasEndpoint);
      await t.delete("Service", "web");
      await t.untilAll("EndpointSlice", ({ length }) => length === 0);
      t.observe("Endpoints left", (await t.list("Endpoints")).length);
    },
  },
];
