// Every allocation that a Service can ask for: on create, and on the update from each to each other.
import { type JsonObject, numberAt, objectsAt } from "@keelson/api";
import type { Observer, Scenario } from "../observer.ts";

const http = { name: "http", port: 80 };
const tcp = { name: "tcp", port: 53, protocol: "TCP" };
const udp = { name: "udp", port: 53, protocol: "UDP" };
const nodePort = (...ports: readonly JsonObject[]): JsonObject => ({ type: "NodePort", ports });
const balancer = { type: "LoadBalancer", ports: [http] };
const local = { ...balancer, externalTrafficPolicy: "Local" };
const withoutNodePorts = { ...balancer, allocateLoadBalancerNodePorts: false };

/** Each is created, and is the start and the end of updates. */
const specs: Readonly<Record<string, JsonObject>> = {
  "cluster IP": { ports: [http] },
  "given IP": { ports: [http], clusterIP: "10.96.0.50" },
  headless: { ports: [http], clusterIP: "None" },
  "external name": { type: "ExternalName", externalName: "example.com" },
  "dual stack": { ports: [http], ipFamilyPolicy: "RequireDualStack" },
  "single stack": { ports: [http], ipFamilyPolicy: "SingleStack" },
  "node port": nodePort(http),
  "given node port": nodePort({ ...http, nodePort: 30001 }),
  "one protocol": nodePort(tcp),
  "two protocols": nodePort(tcp, udp),
  "two protocols, first given": nodePort({ ...tcp, nodePort: 30001 }, udp),
  "two protocols, both given": nodePort({ ...tcp, nodePort: 30001 }, { ...udp, nodePort: 30001 }),
  "load balancer": balancer,
  "load balancer without node ports": withoutNodePorts,
  "health check": local,
  "given health check": { ...local, healthCheckNodePort: 30001 },
};

/** Each is created, and is the end of an update. The Service `other` has 10.96.0.59 and the node port 30009. */
const moreSpecs: Readonly<Record<string, JsonObject>> = {
  "taken IP": { ports: [http], clusterIP: "10.96.0.59" },
  "IP out of range": { ports: [http], clusterIP: "192.0.2.1" },
  IPv6: { ports: [http], ipFamilies: ["IPv6"] },
  "IPv6 first": { ports: [http], ipFamilies: ["IPv6", "IPv4"], ipFamilyPolicy: "PreferDualStack" },
  "given IPs": {
    ports: [http],
    clusterIP: "10.96.0.50",
    clusterIPs: ["10.96.0.50", "fd00:96::50"],
    ipFamilyPolicy: "RequireDualStack",
  },
  "headless dual stack": { clusterIP: "None", ipFamilyPolicy: "PreferDualStack" },
  "taken node port": nodePort({ ...http, nodePort: 30009 }),
  "node port out of range": nodePort({ ...http, nodePort: 80 }),
  "two protocols, second given": nodePort(tcp, { ...udp, nodePort: 30001 }),
  "two protocols, given apart": nodePort({ ...tcp, nodePort: 30001 }, { ...udp, nodePort: 30002 }),
  "three protocols": nodePort(tcp, http, udp, { name: "sctp", port: 53, protocol: "SCTP" }),
  "one node port for two ports": nodePort({ ...http, nodePort: 30001 }, { ...udp, nodePort: 30001 }),
  "one node port twice": nodePort({ ...http, nodePort: 30001 }, { ...tcp, nodePort: 30001 }),
  "load balancer with two protocols": { ...balancer, ports: [tcp, udp] },
  "load balancer with one given node port": { ...withoutNodePorts, ports: [{ ...tcp, nodePort: 30001 }, udp, http] },
  "taken health check": { ...local, healthCheckNodePort: 30009 },
  "health check on the node port": { ...local, healthCheckNodePort: 30001, ports: [{ ...http, nodePort: 30001 }] },
};

function service(name: string, spec: JsonObject): JsonObject {
  return { apiVersion: "v1", kind: "Service", metadata: { name }, spec };
}

const how = { aspects: ["response", "stored"], hasMessage: true } as const;
const other = service("other", { ...nodePort({ ...http, nodePort: 30009 }), clusterIP: "10.96.0.59" });

async function creates(observer: Observer): Promise<void> {
  await observer.create(other);
  for (const [name, spec] of Object.entries({ ...specs, ...moreSpecs })) {
    const body = service("a", spec);
    await observer.step(name, { ...how, method: "POST", path: observer.pathOf(body), body });
    await noteReserved(observer, name);
    await observer.step(`${name}: delete`, { ...how, method: "DELETE", path: observer.pathOf(body, "a") });
  }
  await observer.remove(other);
}

async function updates(observer: Observer): Promise<void> {
  await observer.create(other);
  for (const [from, before] of Object.entries(specs)) {
    const ends = from === "cluster IP" || from === "one protocol" ? { ...specs, ...moreSpecs } : specs;
    for (const [to, after] of Object.entries(ends)) {
      const body = service("a", after);
      const created = await observer.create(service("a", before));
      await observer.step(`${from} to ${to}`, { ...how, method: "PUT", path: observer.pathOf(body, "a"), body });
      await noteReserved(observer, `${from} to ${to}`, created);
      await observer.remove(body);
    }
  }
  await observer.remove(other);
}

/** Notes whether another Service can get the given node port, and those that the Service had before. */
async function noteReserved(observer: Observer, name: string, before: JsonObject = {}): Promise<void> {
  const held = objectsAt(before, "spec", "ports").map((port) => numberAt(port, "nodePort"));
  const ports = new Set([30001, ...held, numberAt(before, "spec", "healthCheckNodePort")]);
  const response: string[] = [];
  for (const port of [...ports].filter((each) => each !== undefined)) {
    const probe = service("probe", nodePort({ ...http, nodePort: port }));
    const request = { method: "POST", path: observer.pathOf(probe), contentType: "application/json" };
    const { code } = await observer.server.send({ ...request, body: JSON.stringify(probe) });
    response.push(`${port} is ${code === 201 ? "free" : "reserved"}`);
    if (code === 201) await observer.remove(probe);
  }
  observer.note(`${name}: node ports`, { response });
}

/** Requests that compete for allocations must not go through admission again. */
async function concurrent(observer: Observer): Promise<void> {
  const many = Array.from({ length: 20 }, (_, index) => ({ name: `p${index}`, port: 1000 + index }));
  const bodies = Array.from({ length: 40 }, (_, index) =>
    service(`s${index}`, index % 2 === 0 ? nodePort(...many) : nodePort(http)),
  );
  const { codes, calls } = await observer.together(
    bodies.map((body) => ({ method: "POST", path: observer.pathOf(body), body })),
  );
  const counted = (items: readonly (number | string)[]): string[] =>
    [...Map.groupBy(items, String)].map(([item, { length }]) => `${item}, ${length} times`);
  observer.note("40 at once", { response: counted(codes), webhooks: counted(calls) });
  for (const body of bodies) await observer.remove(body);
}

export const serviceScenarios: Readonly<Record<string, Scenario>> = {
  "service-creates": creates,
  "service-updates": updates,
  "service-concurrent": concurrent,
};
