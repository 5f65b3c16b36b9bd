// Tests which addresses the built-in load balancer assigns, keeps and withdraws, and what it says while a Service waits.
import { expect, test } from "vitest";
import {
  type AddressPool,
  loadBalancerIpsOf,
  type Node,
  type ObjectLike,
  parseAddressPool,
  type Service,
} from "@keelson/api";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { pendingEventEveryMs } from "../limits.ts";
import { loadBalancerController, type LoadBalancerOptions } from "./controller.ts";

const pool = (...items: string[]): AddressPool => parseAddressPool(items) as AddressPool;
const floatingIp = "203.0.113.1";
const two = pool("192.0.2.10-192.0.2.11");

/** Services are as old as the order of their names. */
function service(name: string, spec: Service["spec"] = {}, status: Service["status"] = {}): Service {
  const metadata = { namespace: "default", name, uid: name };
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata,
    spec: { type: "LoadBalancer", ports: [{ port: 80 }], ...spec },
    status,
  };
}

function node(name: string, address: string, ready = "True", labels = {}): Node {
  const status = { addresses: [{ type: "InternalIP", address }], conditions: [{ type: "Ready", status: ready }] };
  return { apiVersion: "v1", kind: "Node", metadata: { name, labels }, status };
}

/** Plans once, applies the writes, and checks that a second plan is idle. */
function reconcile(
  addresses: LoadBalancerOptions["addresses"],
  objects: readonly ObjectLike[],
  hasCloudProvider = false,
) {
  const { plan, indexes } = loadBalancerController({ addresses, reservedPorts: [22], hasCloudProvider, floatingIp });
  const first = plan(tableView(objects, { indexes }), "", contextAt());
  const written = first.steps.flat().flatMap((action) => (action.verb === "update" ? [action.object] : []));
  const after = objects.map((old) => written.find(({ metadata }) => metadata?.name === old.metadata?.name) ?? old);
  const again = (nowMs: number) => plan(tableView(after, { indexes }), "", contextAt(nowMs, { memory: first.memory }));
  expect(again(noon + 1_000)).toMatchObject({ steps: [], events: [] });
  const services = after.filter(({ kind }) => kind === "Service") as Service[];
  const assigned = Object.fromEntries(
    services.map((one) => [one.metadata.name ?? "", loadBalancerIpsOf(one).join(" ")]),
  );
  return {
    assigned,
    services,
    again,
    waiting: first.events?.map(({ subject, message }) => `${subject.name}: ${message}`),
  };
}

test("a Service waits with a repeated Event until a deletion frees an address", () => {
  const { assigned, waiting, services, again } = reconcile(two, [service("a"), service("b"), service("c")]);
  expect(assigned).toEqual({ a: "192.0.2.10", b: "192.0.2.11", c: "" });
  expect(waiting).toEqual(["c: Waiting for an address: the load balancer address pool has no free IPv4 address"]);
  expect(again(noon + pendingEventEveryMs).events).toHaveLength(1);
  expect(reconcile(two, services.slice(1)).assigned).toEqual({ b: "192.0.2.11", c: "192.0.2.10" });
});

test("Gateways share the ingress's ports of the floating IP, and no other port", () => {
  const created = (one: Service, day: number, more = {}): Service => ({
    ...one,
    metadata: { ...one.metadata, creationTimestamp: `2030-01-0${day}T00:00:00Z`, ...more },
  });
  const own = service("ingress", { type: "ClusterIP", externalIPs: [floatingIp] });
  const gateway = (name: string, port: number, spec: Service["spec"] = {}, day = 3): Service =>
    created(service(name, { ports: [{ name: `http-${port}`, port }], ...spec }), day, {
      annotations: { "keelson.dev/gateway-labels": "" },
    });
  const services = [
    created(own, 2, { namespace: "kube-system" }),
    ...[gateway("a", 80), gateway("b", 80), gateway("c", 8080), gateway("d", 8080), gateway("e", 22)],
    gateway("older", 80, {}, 1),
    gateway("restricted", 80, { loadBalancerSourceRanges: ["10.0.0.0/8"] }),
    created(service("plain", { ports: [{ port: 81 }] }), 3),
    created(service("asking", { ports: [{ port: 82 }], loadBalancerIP: floatingIp }), 3),
    created(service("contesting", { loadBalancerIP: floatingIp }), 3),
  ];
  const holdersWith = (addresses: LoadBalancerOptions["addresses"]): readonly Service[] =>
    reconcile(addresses, services).services.filter((one) => loadBalancerIpsOf(one).includes(floatingIp));
  expect(holdersWith("nodes").map(({ metadata }) => metadata.name)).toEqual(["a", "b", "c", "asking"]);
  // No proxy may announce it.
  expect(holdersWith(two)).toMatchObject([
    { metadata: { name: "asking" }, status: { conditions: [{ reason: "NodeAddresses" }] } },
  ]);
});

test("a requested address is saved for its Service, and never taken from another", () => {
  const wanting = (name: string, loadBalancerIP: string): Service => service(name, { loadBalancerIP });
  const first = reconcile(two, [service("b"), wanting("c", "192.0.2.10"), wanting("d", "198.51.100.1")]);
  expect(first.assigned).toEqual({ b: "192.0.2.11", c: "192.0.2.10", d: "" });
  expect(first.waiting?.[0]).toContain("198.51.100.1 is not in the load balancer address pool");
  const second = reconcile(two, [wanting("a", "192.0.2.11"), ...first.services]);
  expect(second.assigned).toMatchObject({ a: "", b: "192.0.2.11" });
  expect(second.waiting?.[0]).toContain("192.0.2.11 is in use");
});

test("of two Services with one address the older keeps it", () => {
  const { status } = reconcile(two, [service("b")]).services[0] as Service;
  const { assigned } = reconcile(two, [service("a", {}, status), service("b", {}, status)]);
  expect(assigned).toEqual({ a: "192.0.2.10", b: "192.0.2.11" });
});

test("addresses of nodes, external IPs and other load balancers are left alone", () => {
  const { assigned } = reconcile(pool("192.0.2.8/29"), [
    node("one", "192.0.2.8"),
    service("a", { type: "ClusterIP", externalIPs: ["192.0.2.9"] }),
    service("b", {}, { loadBalancer: { ingress: [{ ip: "192.0.2.10" }] } }),
    service("c", { loadBalancerClass: "example.com/other" }),
    service("d"),
  ]);
  expect(assigned).toEqual({ a: "", b: "192.0.2.10", c: "", d: "192.0.2.11" });
});

test("addresses follow the pool, and are withdrawn when the load balancer or the type goes", () => {
  const { services } = reconcile(two, [service("a")]);
  expect(reconcile(pool("198.51.100.0/24"), services).assigned).toEqual({ a: "198.51.100.1" });
  expect(reconcile(undefined, services).services[0]?.status).toEqual({ loadBalancer: {} });
  const retyped = service("a", { type: "ClusterIP" }, services[0]?.status);
  expect(reconcile(two, [retyped]).services[0]?.status).toEqual({ loadBalancer: {} });
});

test("with a cloud provider, only the built-in class is served", () => {
  const objects = [service("a"), service("b", { loadBalancerClass: "keelson.dev/load-balancer" })];
  expect(reconcile(two, objects, true).assigned).toEqual({ a: "", b: "192.0.2.10" });
});

test("a dual-stack Service gets one address of each family, in its own order", () => {
  const dual = service("a", { ipFamilies: ["IPv6", "IPv4"], ipFamilyPolicy: "RequireDualStack" });
  expect(reconcile(pool("192.0.2.10", "2001:db8::/64"), [dual]).assigned).toEqual({ a: "2001:db8::1 192.0.2.10" });
  const partly = reconcile(two, [dual]);
  expect([partly.assigned, partly.waiting]).toEqual([{ a: "192.0.2.10" }, [expect.stringContaining("no free IPv6")]]);
});

const nodes = [
  node("n1", "192.0.2.1"),
  node("n2", "192.0.2.2"),
  node("n3", "192.0.2.3", "Unknown"),
  node("n4", "192.0.2.4", "True", { "node.kubernetes.io/exclude-from-external-load-balancers": "" }),
];

test("a port of a node's address belongs to one Service, and a reserved one to none", () => {
  const { assigned, waiting } = reconcile("nodes", [
    ...nodes,
    service("a"),
    service("b"),
    service("c", { ports: [{ port: 80, protocol: "UDP" }] }),
    service("d", { ports: [{ port: 22 }] }),
    service("ingress", { type: "ClusterIP", externalIPs: ["192.0.2.1"] }),
  ]);
  expect(assigned).toMatchObject({ a: "192.0.2.2", b: "", c: "192.0.2.1 192.0.2.2", d: "" });
  expect(waiting).toEqual([
    "b: Waiting for an address: port 80/TCP of the nodes is used by Service default/ingress",
    "d: Waiting for an address: port 22 is reserved for the nodes' own processes",
  ]);
});

test("with local traffic, only nodes with a ready endpoint are listed", () => {
  const slice = {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: { namespace: "default", name: "a-1", labels: { "kubernetes.io/service-name": "a" } },
    endpoints: [{ nodeName: "n1", conditions: { ready: false } }, { nodeName: "n2" }],
  };
  const local = service("a", { externalTrafficPolicy: "Local" });
  expect(reconcile("nodes", [...nodes, local, slice]).assigned).toEqual({ a: "192.0.2.2" });
  expect(reconcile("nodes", [node("simulated", "127.0.0.1"), service("a")]).waiting?.[0]).toContain("simulated nodes");
});
