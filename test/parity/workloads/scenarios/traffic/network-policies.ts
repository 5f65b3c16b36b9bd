// NetworkPolicies, compared with kube-network-policies. Most scenarios change one live policy step by step.
import type { NetworkPolicySpec } from "@keelson/api";
import { shell } from "../../manifests.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { addressOf, fetchFrom, webPod, webServer } from "./support/pods.ts";
import { askOn, open } from "./support/proxy.ts";
import { createService, hostAddress, serveName } from "./support/servers.ts";
import { settle } from "./support/settle.ts";

const named = (name: string): object => ({ matchLabels: { name } });
const onServer = { podSelector: named("server") };
const fieldsOf = (side: string, ...fields: readonly string[]): readonly string[] =>
  fields.map((field) => `NetworkPolicy.spec.${side}.${field}`);
const selectorFields = (path: string): string[] =>
  ["matchLabels", "matchExpressions.key", "matchExpressions.operator", "matchExpressions.values"].map(
    (leaf) => `${path}.${leaf}`,
  );

/** `server` and `near` run on one node, `far` on the other. Each listens on the ports 80 to 82, and 81 is named `second`. */
class Pods {
  readonly #t: Context;
  readonly addresses = new Map<string, string>();
  readonly #policies = new Set<string>();

  constructor(t: Context) {
    this.#t = t;
  }

  static async start(t: Context, ...names: readonly string[]): Promise<Pods> {
    const pods = new Pods(t);
    const containers = [webServer([80, 81, 82], { ports: [{ name: "second", containerPort: 81 }] })];
    const start = async (name: string): Promise<unknown> =>
      pods.addresses.set(
        name,
        addressOf(await webPod(t, name, { containers, nodeName: name === "far" ? "node-2" : "node-1" })),
      );
    await Promise.all(names.map(start));
    return pods;
  }

  async setPolicy(spec: NetworkPolicySpec, name = "policy"): Promise<void> {
    if (this.#policies.has(name))
      await this.#t.patch("NetworkPolicy", name, [{ op: "replace", path: "/spec", value: spec }]);
    else await this.#t.create({ kind: "NetworkPolicy", metadata: { name }, spec });
    this.#policies.add(name);
  }

  /** Keys are `FROM TO:PORT`, with `/udp` for UDP; values say whether the packet should arrive. */
  observe(name: string, awaited: Readonly<Record<string, boolean>>): Promise<void> {
    const probe = async (key: string): Promise<readonly [string, boolean]> => [key, await this.#reaches(key)];
    return settle(this.#t, name, awaited, async () =>
      Object.fromEntries(await Promise.all(Object.keys(awaited).map(probe))),
    );
  }

  async #reaches(key: string): Promise<boolean> {
    const [from = "", to = "", port = "", protocol] = key.split(/[ :/]/);
    const address = this.addresses.get(to) ?? to;
    // Nothing listens on UDP: traceroute shows the pod's "port unreachable". It counts its first probe on to the port.
    const udp = `traceroute -n -q 1 -w 2 -f 9 -m 9 -p ${Number(port) - 1} ${address} | grep -q ' ms'`;
    return (await this.#t.exec(from, protocol === "udp" ? udp : `nc -w 2 ${address} ${port} </dev/null`)).code === 0;
  }
}

/** One scenario for each direction, because the two have separate fields and are enforced on different nodes. */
function bothDirections(
  name: string,
  fields: (peers: string) => readonly string[],
  run: (t: Context, direction: Direction) => Promise<void>,
): readonly Scenario[] {
  return (["ingress", "egress"] as const).map((side) => {
    const peersField = side === "ingress" ? "from" : "to";
    const direction: Direction = {
      spec: (...rules) => ({
        ...onServer,
        policyTypes: [side === "ingress" ? "Ingress" : "Egress"],
        [side]: rules.map(({ peers, ports }) => ({ [peersField]: peers, ports })),
      }),
      between: (peer, port = "80") => (side === "ingress" ? `${peer} server:${port}` : `server ${peer}:${port}`),
    };
    return {
      name: `network policy ${side}: ${name}`,
      fields: fieldsOf(side, ...fields(peersField)),
      slow: side === "egress",
      run: (t) => run(t, direction),
    };
  });
}

type Direction = {
  readonly spec: (
    ...rules: readonly { readonly peers?: readonly object[]; readonly ports?: readonly object[] }[]
  ) => NetworkPolicySpec;
  /** The probe between the selected pod and a peer. */
  readonly between: (peer: string, port?: string) => string;
};

export const scenarios: readonly Scenario[] = [
  ...bothDirections(
    "peers by pod selector, whose labels change",
    (peers) => selectorFields(`${peers}.podSelector`),
    async (t, { spec, between }) => {
      const pods = await Pods.start(t, "server", "near", "far");
      const observe = (name: string, near: boolean, far: boolean): Promise<void> =>
        pods.observe(name, { [between("near")]: near, [between("far")]: far });
      await pods.setPolicy(spec());
      await observe("no rules", false, false);
      await pods.setPolicy(spec({ peers: [{ podSelector: named("far") }] }));
      await observe("labels", false, true);
      await pods.setPolicy(
        spec({ peers: [{ podSelector: { matchExpressions: [{ key: "name", operator: "NotIn", values: ["far"] }] } }] }),
      );
      await observe("expression", true, false);
      await t.patch("Pod", "near", { metadata: { labels: { name: "far" } } });
      await t.patch("Pod", "far", { metadata: { labels: { name: null } } });
      await observe("labels changed", false, true);
      await pods.setPolicy(spec({}));
      await observe("an empty rule", true, true);
    },
  ),
  ...bothDirections(
    "peers by namespace selector",
    (peers) => selectorFields(`${peers}.namespaceSelector`),
    async (t, { spec, between }) => {
      const pods = await Pods.start(t, "server", "far");
      const namespaceSelector = { matchLabels: { team: t.namespace } };
      const observe = (name: string, far: boolean): Promise<void> => pods.observe(name, { [between("far")]: far });
      await pods.setPolicy(spec({ peers: [{ namespaceSelector }] }));
      await observe("no match", false);
      await t.patch("Namespace", t.namespace, { metadata: { labels: namespaceSelector.matchLabels } });
      await observe("the namespace gets the label", true);
      await pods.setPolicy(spec({ peers: [{ namespaceSelector, podSelector: named("other") }] }));
      await observe("and a pod selector", false);
      const byName = {
        matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "In", values: [t.namespace] }],
      };
      await pods.setPolicy(spec({ peers: [{ namespaceSelector: byName }, { podSelector: named("other") }] }));
      await observe("or a pod selector", true);
    },
  ),
  ...bothDirections(
    "address blocks",
    (peers) => [`${peers}.ipBlock.cidr`, `${peers}.ipBlock.except`],
    async (t, { spec, between }) => {
      const pods = await Pods.start(t, "server", "near", "far");
      const observe = (name: string, near: boolean, far: boolean): Promise<void> =>
        pods.observe(name, { [between("near")]: near, [between("far")]: far });
      const far = `${pods.addresses.get("far")}/32`;
      const allButFar = { ipBlock: { cidr: "0.0.0.0/0", except: [far] } };
      await pods.setPolicy(spec({ peers: [allButFar] }));
      await observe("except", true, false);
      await pods.setPolicy(spec({ peers: [{ ipBlock: { cidr: "::/0" } }] }));
      await observe("only IPv6", false, false);
      await pods.setPolicy(spec({ peers: [allButFar, { ipBlock: { cidr: far } }] }));
      await observe("another block allows the exception", true, true);
    },
  ),
  ...bothDirections(
    "ports by number, range, name and protocol",
    () => ["ports.port", "ports.endPort", "ports.protocol"],
    async (t, { spec, between }) => {
      const pods = await Pods.start(t, "server", "far");
      const step = async (name: string, port: object, allowed: readonly string[]): Promise<void> => {
        await pods.setPolicy(spec({ ports: [port] }));
        await pods.observe(
          name,
          Object.fromEntries(["80", "81", "82", "80/udp"].map((one) => [between("far", one), allowed.includes(one)])),
        );
      };
      await step("number", { port: 80 }, ["80"]);
      await step("range", { port: 81, endPort: 82 }, ["81", "82"]);
      await step("name", { port: "second" }, ["81"]);
      await step("UDP", { port: 80, protocol: "UDP" }, ["80/udp"]);
      await step("SCTP", { port: 80, protocol: "SCTP" }, []);
      await step("all of TCP", { protocol: "TCP" }, ["80", "81", "82"]);
    },
  ),
  {
    name: "network policy: policies add up, follow the selected pod's labels, and end with their deletion",
    fields: selectorFields("NetworkPolicy.spec.podSelector"),
    run: async (t) => {
      const pods = await Pods.start(t, "server", "far");
      const observe = (name: string, ...ports: readonly number[]): Promise<void> =>
        pods.observe(
          name,
          Object.fromEntries([80, 81, 82].map((port) => [`far server:${port}`, ports.includes(port)])),
        );
      await pods.setPolicy({ ...onServer, ingress: [{ ports: [{ port: 80 }] }] }, "first");
      await pods.setPolicy(
        {
          podSelector: { matchExpressions: [{ key: "app", operator: "In", values: ["web"] }] },
          ingress: [{ ports: [{ port: 81 }] }],
        },
        "second",
      );
      await observe("both", 80, 81);
      await t.patch("Pod", "server", { metadata: { labels: { name: "other" } } });
      await observe("only the second selects it", 81);
      await t.delete("NetworkPolicy", "second");
      await observe("none", 80, 81, 82);
    },
  },
  {
    name: "network policy: policyTypes decides which rules count, and both ends must allow",
    fields: ["NetworkPolicy.spec.policyTypes"],
    slow: true,
    run: async (t) => {
      const pods = await Pods.start(t, "server", "far");
      const observe = (name: string, inward: boolean, outward: boolean): Promise<void> =>
        pods.observe(name, { "far server:80": inward, "server far:80": outward });
      const nowhere = [{ ports: [{ port: 1 }] }];
      await pods.setPolicy({ ...onServer, egress: nowhere });
      await observe("defaulted", false, false);
      await pods.setPolicy({ ...onServer, policyTypes: ["Ingress"], egress: nowhere });
      await observe("Ingress", false, true);
      await pods.setPolicy({ ...onServer, policyTypes: ["Egress"], ingress: nowhere });
      await observe("Egress", true, false);
      await pods.setPolicy({ ...onServer, policyTypes: ["Ingress", "Egress"], ingress: [{}], egress: [{}] });
      await pods.setPolicy({ podSelector: named("far"), policyTypes: ["Egress"] }, "other-end");
      await observe("the other end denies", false, true);
    },
  },
  {
    name: "network policy: it sees the pod and port behind a Service",
    slow: true,
    run: async (t) => {
      const pods = await Pods.start(t, "server", "far");
      const { spec } = await createService(t, "web", {
        selector: { name: "server" },
        ports: [{ port: 90, targetPort: 81 }],
      });
      pods.addresses.set("service", spec?.clusterIP ?? "");
      const step = async (name: string, rule: object, isAllowed: boolean): Promise<void> => {
        await pods.setPolicy({ podSelector: named("far"), policyTypes: ["Egress"], egress: [rule] });
        await pods.observe(name, { "far service:90": isAllowed, "far server:80": false });
      };
      await step("target port", { to: [onServer], ports: [{ port: 81 }] }, true);
      await step("Service port", { to: [onServer], ports: [{ port: 90 }] }, false);
      await step("target port again", { ports: [{ port: 81 }] }, true);
      await step("cluster IP", { to: [{ ipBlock: { cidr: `${spec?.clusterIP}/32` } }] }, false);
    },
  },
  {
    name: "network policy: deny-all leaves probes, the node and an open connection alone",
    run: async (t) => {
      const container = shell("main", "nc -ll -p 90 -e cat & exec /bin/serve", {
        readinessProbe: { httpGet: { port: 80 }, periodSeconds: 1, timeoutSeconds: 10 },
      });
      const host = addressOf(await webPod(t, "server", { nodeName: "node-1", containers: [container] }));
      const socket = open(t, { host, port: 90 });
      t.observe("before", await askOn(socket, "one"));
      await t.create({
        kind: "NetworkPolicy",
        metadata: { name: "p" },
        spec: { podSelector: {}, policyTypes: ["Ingress", "Egress"] },
      });
      await settle(t, "a new connection", "timeout", () => askOn(open(t, { host, port: 80 })));
      t.observe("the open connection", await askOn(socket, "two"));
      const fromNode = async (node: string): Promise<boolean> =>
        (await t.onNode(node, `busybox nc -w 2 ${host} 80 </dev/null`)).code === 0;
      t.observe("from the nodes", [await fromNode("node-1"), await fromNode("node-2")]);
      t.observe("ready", (await t.get("Pod", "server")).status?.containerStatuses?.[0]?.ready);
    },
  },
  {
    name: "network policy: a new pod's init container is closed",
    run: async (t) => {
      const url = `${hostAddress(t)}:${await serveName(t, "outside")}`;
      await webPod(t, "witness", { nodeName: "node-1" });
      await settle(t, "without a policy", "outside /", () => fetchFrom(t, "witness", url));
      await t.create({
        kind: "NetworkPolicy",
        metadata: { name: "p" },
        spec: { podSelector: {}, policyTypes: ["Egress"] },
      });
      await settle(t, "with it", "timeout", () => fetchFrom(t, "witness", url));
      // Upstream's engine knows a pod only once the API has its address, so there the container waits for that.
      const wait = t.side === "upstream" ? "while [ ! -e /tmp/known ]; do sleep 0.2; done; sleep 2;" : "";
      await t.pod("p", {
        nodeName: "node-1",
        initContainers: [shell("first", `${wait} timeout 2 wget -qO- ${url} 2>/dev/null || echo closed`)],
      });
      if (t.side === "upstream") {
        await t.until("Pod", "p", ({ status }) => status?.podIP);
        await t.eventually("exec", () => t.exec("p", "touch /tmp/known", "first"));
      }
      await t.ready("p");
      t.observe("init container", (await t.logs("p", { container: "first" })).match(/closed|outside/)?.[0]);
    },
  },
  {
    name: "network policy: egress needs a rule for DNS",
    slow: true,
    run: async (t) => {
      const pods = await Pods.start(t, "server");
      const resolves = async (): Promise<boolean> =>
        (await t.exec("server", "timeout 3 nslookup -type=a kubernetes.default.svc.cluster.local")).code === 0;
      await pods.setPolicy({ ...onServer, policyTypes: ["Egress"] });
      await settle(t, "without", false, resolves);
      const usual = {
        to: [{ namespaceSelector: {}, podSelector: { matchLabels: { "k8s-app": "kube-dns" } } }],
        ports: [{ port: 53, protocol: "UDP" }],
      };
      // Here CoreDNS is no pod, so upstream is given its address, and the usual rule is not compared.
      const byAddress = { to: [{ ipBlock: { cidr: `${hostAddress(t)}/32` } }] };
      await pods.setPolicy({
        ...onServer,
        policyTypes: ["Egress"],
        egress: [t.side === "upstream" ? byAddress : usual],
      });
      await settle(t, "with", true, resolves);
    },
  },
];
