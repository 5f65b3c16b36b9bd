// Where the proxy sends a Service's traffic, also while the Service and its endpoints change.
import type { Service, ServiceSpec } from "@keelson/api";
import type { Context, Scenario } from "../../scenario.ts";
import { ask, askOn, nodePort, open, proxiesSynced, routed, udpFlow } from "./support/proxy.ts";
import {
  addEndpoint,
  type Address,
  createService,
  type Endpoint,
  notReady,
  serveTcp,
  serveUdp,
  setEndpoint,
  terminating,
} from "./support/servers.ts";
import { distinct, settle } from "./support/settle.ts";

/** A Service whose endpoints answer with their names, which are also those of their slices. */
async function serviceWith(
  t: Context,
  spec: ServiceSpec,
  endpoints: Readonly<Record<string, Endpoint>>,
): Promise<Service> {
  const service = await createService(t, "web", spec);
  for (const [name, endpoint] of Object.entries(endpoints))
    await addEndpoint(t, "web", await serveTcp(t, name), { name, ...endpoint });
  return service;
}

async function observeAnswers(t: Context, name: string, ...addresses: readonly Address[]): Promise<void> {
  await proxiesSynced(t);
  const answers: string[] = [];
  for (const address of addresses) answers.push((await distinct(() => ask(address))).join(" "));
  t.observe(name, answers);
}

const udp: ServiceSpec = { type: "NodePort", ports: [{ name: "http", port: 80, protocol: "UDP" }] };

async function addUdpEndpoint(t: Context, name: string): Promise<void> {
  await addEndpoint(t, "web", await serveUdp(t, name), { name, protocol: "UDP" });
}

/** Each runs once with a flow to the cluster IP, and once with one to the node port. */
function udpScenarios(
  name: string,
  run: (t: Context, flow: () => Promise<string>) => Promise<void>,
): readonly Scenario[] {
  return ["cluster IP", "node port"].map((target) => ({
    name: `service UDP to the ${target}: ${name}`,
    fields: ["Service.spec.ports.protocol"],
    run: async (t) => {
      const service = await createService(t, "web", udp);
      await run(
        t,
        udpFlow(t, target === "node port" ? nodePort(t, service) : await routed(t, service.spec?.clusterIP)),
      );
    },
  }));
}

function setBalancer(t: Context, ingress: object): Promise<Service> {
  return t.patch("Service", "web/status", { status: { loadBalancer: { ingress: [ingress] } } });
}

const [onFirst, onSecond] = [{ nodeName: "node-1" }, { nodeName: "node-2" }];

export const scenarios: readonly Scenario[] = [
  {
    name: "service: a requested cluster IP, and a port that changes",
    fields: ["Service.spec.clusterIP", "Service.spec.clusterIPs", "Service.spec.ports.port"],
    run: async (t) => {
      await serviceWith(t, { clusterIP: "10.96.0.77", clusterIPs: ["10.96.0.77"] }, { a: {}, b: {} });
      const address = await routed(t, "10.96.0.77");
      await observeAnswers(t, "port 80", address);
      await t.patch("Service", "web", [{ op: "replace", path: "/spec/ports/0/port", value: 81 }]);
      await observeAnswers(t, "port 81", { ...address, port: 81 });
      t.observe("port 80 afterwards is answered", ["a", "b"].includes(await ask(address)));
    },
  },
  {
    name: "service: without endpoints, connections are refused",
    run: async (t) => {
      const service = await serviceWith(t, { type: "NodePort" }, { a: notReady });
      const clusterIp = await routed(t, service.spec?.clusterIP);
      await proxiesSynced(t);
      await settle(t, "cluster IP", "refused", () => ask(clusterIp));
      await settle(t, "node port", "refused", () => ask(nodePort(t, service)));
    },
  },
  {
    name: "service: a requested node port, a new one, and a change to ClusterIP",
    fields: ["Service.spec.type", "Service.spec.ports.nodePort"],
    run: async (t) => {
      await serviceWith(t, { type: "NodePort", ports: [{ name: "http", port: 80, nodePort: 30_011 }] }, { a: {} });
      const addresses = [30_011, 30_012].flatMap((port) => t.nodes.map(({ address }) => ({ host: address, port })));
      await observeAnswers(t, "created", ...addresses);
      await t.patch("Service", "web", { spec: { ports: [{ port: 80, nodePort: 30_012 }] } });
      await observeAnswers(t, "moved", ...addresses);
      await t.patch("Service", "web", { spec: { type: "ClusterIP" } });
      await observeAnswers(t, "ClusterIP", ...addresses);
    },
  },
  {
    name: "service: a change to ExternalName and back",
    run: async (t) => {
      const before = await serviceWith(t, { type: "NodePort" }, { a: {} });
      const { spec } = await t.patch("Service", "web", { spec: { type: "ExternalName", externalName: "a.test" } });
      t.observe("spec", [spec?.clusterIP, spec?.ipFamilies, spec?.ports?.[0]?.nodePort]);
      await observeAnswers(t, "old node port", nodePort(t, before));
      const after = await t.patch("Service", "web", { spec: { type: "NodePort", externalName: null } });
      await observeAnswers(t, "new node port", nodePort(t, after));
    },
  },
  {
    name: "service: external IPs are added and removed",
    fields: ["Service.spec.externalIPs"],
    run: async (t) => {
      await serviceWith(t, { externalIPs: ["198.51.100.1"] }, { a: {} });
      const [first, second] = [await routed(t, "198.51.100.1"), await routed(t, "198.51.100.2", 1)];
      await observeAnswers(t, "first", first);
      await t.patch("Service", "web", { spec: { externalIPs: ["198.51.100.2"] } });
      await observeAnswers(t, "second", second);
      t.observe("first afterwards is answered", (await ask(first)) === "a");
    },
  },
  {
    name: "service: terminating endpoints get connections only if no other is ready",
    run: async (t) => {
      const address = nodePort(t, await serviceWith(t, { type: "NodePort" }, { a: terminating, b: {}, c: notReady }));
      await observeAnswers(t, "one ready", address);
      await setEndpoint(t, "b", notReady);
      await observeAnswers(t, "none ready", address);
      await setEndpoint(t, "a", { conditions: { ready: false, terminating: true } });
      await observeAnswers(t, "serving is not set", address);
      await setEndpoint(t, "a", { conditions: { ready: false, serving: false, terminating: true } });
      await proxiesSynced(t);
      await settle(t, "none serving", "refused", () => ask(address));
    },
  },
  {
    name: "service: a TCP connection outlives its endpoint and its Service",
    run: async (t) => {
      const address = nodePort(t, await serviceWith(t, { type: "NodePort" }, { a: {} }));
      await proxiesSynced(t);
      const socket = open(t, address);
      t.observe("at first", await askOn(socket));
      await t.delete("EndpointSlice", "a");
      await proxiesSynced(t);
      t.observe("without the endpoint", await askOn(socket));
      await t.delete("Service", "web");
      await proxiesSynced(t);
      t.observe("without the Service", await askOn(socket));
    },
  },
  {
    name: "service: each port has the endpoints of its name",
    fields: ["Service.spec.ports.name"],
    run: async (t) => {
      const ports = [
        { name: "http", port: 80 },
        { name: "other", port: 81 },
      ];
      const { spec } = await serviceWith(t, { ports }, { a: {} });
      await addEndpoint(t, "web", await serveTcp(t, "b"), { name: "b" });
      await t.patch("EndpointSlice", "b", [{ op: "replace", path: "/ports/0/name", value: "other" }]);
      const address = await routed(t, spec?.clusterIP);
      await observeAnswers(t, "ports", address, { ...address, port: 81 });
    },
  },
  {
    name: "service: a label hands it to another proxy, and back",
    run: async (t) => {
      const address = nodePort(t, await serviceWith(t, { type: "NodePort" }, { a: {} }));
      for (const value of ["other", null]) {
        await t.patch("Service", "web", {
          metadata: { labels: { "service.kubernetes.io/service-proxy-name": value } },
        });
        await observeAnswers(t, value ?? "none", address);
      }
    },
  },
  {
    name: "service affinity: turned on, kept through a change, and lost with its endpoint",
    fields: ["Service.spec.sessionAffinity"],
    run: async (t) => {
      const address = nodePort(t, await serviceWith(t, { type: "NodePort" }, { a: {}, b: {} }));
      await t.patch("Service", "web", { spec: { sessionAffinity: "ClientIP" } });
      await proxiesSynced(t);
      const [chosen = "", ...others] = await distinct(() => ask(address));
      t.observe("other endpoints", others);
      for (const name of ["c", "d", "e"]) await addEndpoint(t, "web", await serveTcp(t, name));
      await proxiesSynced(t);
      t.observe("kept with more endpoints", (await distinct(() => ask(address))).join() === chosen);
      await t.delete("EndpointSlice", chosen);
      await proxiesSynced(t);
      t.observe(
        "after its removal",
        (await distinct(() => ask(address))).map((name) => /^[a-e]$/.test(name) && name !== chosen),
      );
    },
  },
  {
    name: "service affinity: it expires",
    fields: ["Service.spec.sessionAffinityConfig.clientIP.timeoutSeconds"],
    slow: true,
    run: async (t) => {
      const spec = {
        type: "NodePort",
        sessionAffinity: "ClientIP",
        sessionAffinityConfig: { clientIP: { timeoutSeconds: 1 } },
      };
      const address = nodePort(t, await serviceWith(t, spec, { a: {}, b: {} }));
      await proxiesSynced(t);
      const seen = new Set<string>();
      await t.eventually("both endpoints", async () => {
        await t.sleep(2);
        return seen.add(await ask(address)).size === 2;
      });
      t.observe("endpoints", [...seen].sort());
    },
  },
  {
    name: "service: internalTrafficPolicy Local",
    fields: ["Service.spec.internalTrafficPolicy"],
    run: async (t) => {
      const service = await serviceWith(
        t,
        { type: "NodePort", internalTrafficPolicy: "Local" },
        { a: onFirst, b: onSecond },
      );
      const addresses = [await routed(t, service.spec?.clusterIP), nodePort(t, service)];
      await observeAnswers(t, "cluster IP and node port", ...addresses);
      await setEndpoint(t, "a", { ...onFirst, ...terminating });
      await observeAnswers(t, "the local one terminates", ...addresses);
      await t.delete("EndpointSlice", "a");
      await observeAnswers(t, "no local one", ...addresses);
    },
  },
  {
    name: "service: a load balancer's address, with source ranges",
    fields: ["Service.spec.loadBalancerSourceRanges"],
    run: async (t) => {
      const service = await serviceWith(
        t,
        { type: "LoadBalancer", loadBalancerSourceRanges: ["192.0.2.0/24"] },
        { a: {} },
      );
      await setBalancer(t, { ip: "198.51.100.3" });
      const address = await routed(t, "198.51.100.3");
      await observeAnswers(t, "others allowed", address, nodePort(t, service));
      await t.patch("Service", "web", { spec: { loadBalancerSourceRanges: ["192.0.2.0/24", " 172.30.0.0/29 "] } });
      await observeAnswers(t, "client allowed", address);
      await setBalancer(t, { ip: "198.51.100.3", ipMode: "Proxy" });
      await proxiesSynced(t);
      t.observe("answered with ipMode Proxy", (await ask(address)) === "a");
    },
  },
  {
    name: "service: source ranges also hold for a node",
    run: async (t) => {
      await serviceWith(t, { type: "LoadBalancer", loadBalancerSourceRanges: ["192.0.2.0/24"] }, { a: {} });
      await setBalancer(t, { ip: "198.51.100.4" });
      const fromNode = async (): Promise<string> => {
        await proxiesSynced(t);
        return (await t.onNode("node-1", "echo | busybox nc -w 3 198.51.100.4 80")).out;
      };
      t.observe("others allowed", await fromNode());
      await t.patch("Service", "web", { spec: { loadBalancerSourceRanges: ["172.30.0.0/24"] } });
      t.observe("node allowed", await fromNode());
    },
  },
  {
    name: "service: a load balancer of another class, without node ports",
    fields: ["Service.spec.allocateLoadBalancerNodePorts", "Service.spec.loadBalancerClass"],
    run: async (t) => {
      const spec = {
        type: "LoadBalancer",
        allocateLoadBalancerNodePorts: false,
        loadBalancerClass: "example.com/other",
      };
      const service = await serviceWith(t, spec, { a: {} });
      t.observe("node port and status", [service.spec?.ports?.[0]?.nodePort, service.status]);
      await setBalancer(t, { ip: "198.51.100.5" });
      await observeAnswers(t, "its address", await routed(t, "198.51.100.5"));
      await observeAnswers(
        t,
        "with node ports",
        nodePort(t, await t.patch("Service", "web", { spec: { allocateLoadBalancerNodePorts: true } })),
      );
    },
  },
  {
    name: "service: the health check node port counts local endpoints",
    fields: ["Service.spec.healthCheckNodePort"],
    run: async (t) => {
      await serviceWith(
        t,
        { type: "LoadBalancer", externalTrafficPolicy: "Local", healthCheckNodePort: 30_021 },
        { a: onFirst },
      );
      const check = async (host: string): Promise<readonly unknown[]> => {
        const response = await fetch(`http://${host}:30021/healthz`);
        const body = (await response.json()) as object;
        return [response.status, response.headers.get("x-load-balancing-endpoint-weight"), body];
      };
      const step = async (name: string, status: number): Promise<void> => {
        await proxiesSynced(t);
        await t.eventually(`status ${status}`, async () => (await check(t.nodes[0].address))[0] === status);
        t.observe(
          name,
          await t.eventually("both nodes", () => Promise.all(t.nodes.map(({ address }) => check(address)))),
        );
      };
      await step("ready", 200);
      await setEndpoint(t, "a", { ...onFirst, ...terminating });
      await step("terminating", 503);
    },
  },
  {
    name: "service: hints for nodes count only if every endpoint has one",
    run: async (t) => {
      const hinted = (name: string): Endpoint => ({ nodeName: name, hints: { forNodes: [{ name }] } });
      const service = await serviceWith(t, { type: "NodePort" }, { a: hinted("node-1"), b: hinted("node-2") });
      const addresses = [nodePort(t, service, 0), nodePort(t, service, 1)];
      await observeAnswers(t, "hinted", ...addresses);
      await setEndpoint(t, "b", onSecond);
      await observeAnswers(t, "one without", ...addresses);
      await setEndpoint(t, "b", notReady);
      await observeAnswers(t, "none for the second node", ...addresses);
    },
  },
  {
    name: "service: IP families on an IPv4 cluster",
    fields: ["Service.spec.ipFamilies", "Service.spec.ipFamilyPolicy"],
    run: async (t) => {
      const cases = {
        prefer: { ipFamilyPolicy: "PreferDualStack" },
        require: { ipFamilyPolicy: "RequireDualStack" },
        six: { ipFamilies: ["IPv6"] },
      };
      const summary = ({ spec }: Service): unknown => [spec?.ipFamilyPolicy, spec?.ipFamilies, spec?.clusterIPs];
      for (const [name, spec] of Object.entries(cases))
        t.observe(name, await createService(t, name, spec).then(summary, () => "rejected"));
    },
  },
  ...udpScenarios("a flow that began before the first endpoint", async (t, flow) => {
    await proxiesSynced(t);
    t.observe("before", await flow());
    await addUdpEndpoint(t, "a");
    await settle(t, "after", "a", flow);
  }),
  ...udpScenarios("a flow moves when its endpoint is replaced", async (t, flow) => {
    await addUdpEndpoint(t, "a");
    await proxiesSynced(t);
    await settle(t, "first", "a", flow);
    await addUdpEndpoint(t, "b");
    await proxiesSynced(t);
    t.observe(
      "with a second endpoint",
      await t.eventually("an answer", () => flow().then((name) => name !== "no answer" && name)),
    );
    await t.delete("EndpointSlice", "a");
    await settle(t, "replaced", "b", flow);
    await t.delete("EndpointSlice", "b");
    await settle(t, "none left", "no answer", flow);
  }),
  {
    name: "service UDP: flows that began before the Service existed",
    run: async (t) => {
      const clusterIp = udpFlow(t, await routed(t, "10.96.0.78"));
      const port = udpFlow(t, { host: t.nodes[0].address, port: 30_031 });
      t.observe("before", await Promise.all([clusterIp(), port()]));
      await addUdpEndpoint(t, "a");
      await createService(t, "web", {
        ...udp,
        clusterIP: "10.96.0.78",
        ports: [{ name: "http", port: 80, protocol: "UDP", nodePort: 30_031 }],
      });
      await settle(t, "after", ["a", "a"], () => Promise.all([clusterIp(), port()]));
    },
  },
  {
    name: "service: TCP and UDP on one port number",
    run: async (t) => {
      const ports = [
        { name: "http", port: 53, nodePort: 30_041 },
        { name: "udp", port: 53, nodePort: 30_041, protocol: "UDP" },
      ];
      const address = nodePort(t, await serviceWith(t, { type: "NodePort", ports }, { tcp: {} }));
      await addUdpEndpoint(t, "udp");
      await t.patch("EndpointSlice", "udp", [{ op: "replace", path: "/ports/0/name", value: "udp" }]);
      await observeAnswers(t, "TCP", address);
      await settle(t, "UDP", "udp", udpFlow(t, address));
    },
  },
];
