// Pods, Services and DNS of dual-stack clusters.
import { Resolver } from "node:dns/promises";
import { joinHostPort, type Service, type ServiceSpec } from "@keelson/api";
import { machineNetwork } from "../../../../../libs/installer/local/src/machines/machine-network.ts";
import { shell } from "../../manifests.ts";
import type { Context, Scenario } from "../../scenario.ts";
import { clusterIp, dualPod, eitherFirst, families, ofFamily, podIp } from "./support/dual-stack.ts";
import { fetchFrom } from "./support/pods.ts";
import { addOnAddress, createService } from "./support/servers.ts";
import { each, settle } from "./support/settle.ts";

const both: ServiceSpec = { ipFamilyPolicy: "RequireDualStack" };
const toServer: ServiceSpec = { ...both, selector: { name: "server" } };
const nodeIp = (node: number, family: string): string =>
  ofFamily(
    machineNetwork(0, families).families.map(({ nodeAddress }) => nodeAddress(node)),
    family,
  );
const inBoth = <T>(value: T): Record<string, T> => ({ IPv4: value, IPv6: value });

/** The allocation of a Service that was written, or why it was rejected. */
function allocation(written: Promise<Service>): Promise<unknown> {
  return written.then(
    ({ spec }) => [spec?.ipFamilyPolicy, spec?.ipFamilies, spec?.clusterIP, spec?.clusterIPs],
    (error: unknown) => String(error).replace(/^[^]*is invalid: /, ""),
  );
}

/** A dual-stack socket shows an IPv4 client as IPv4-mapped. */
async function seenAs(t: Context, pod: string, host: string): Promise<string> {
  return (await fetchFrom(t, pod, `${host}/cgi-bin/client`)).replace(/^\[(?:::ffff:)?(.*)\]$/, "$1");
}

function fetchFromHost(address: string, path = "/"): Promise<string> {
  return fetch(`http://${address}${path}`, {
    signal: AbortSignal.timeout(3_000),
    headers: { connection: "close" },
  }).then(
    async (response) => (await response.text()).trim(),
    () => "failed",
  );
}

const requests: Readonly<Record<string, ServiceSpec>> = {
  default: {},
  ipv4: { ipFamilies: ["IPv4"] },
  ipv6: { ipFamilies: ["IPv6"] },
  prefer: { ipFamilyPolicy: "PreferDualStack" },
  require: both,
  "require-ipv6": { ...both, ipFamilies: ["IPv6"] },
  "require-ipv4-ipv6": { ...both, ipFamilies: ["IPv4", "IPv6"] },
  "two-families-single": { ipFamilies: ["IPv4", "IPv6"] },
  "static-ipv6": { clusterIP: "fd00:10:96::20" },
  "static-taken": { clusterIP: "fd00:10:96::20" },
  "static-first": { ...both, clusterIP: "fd00:10:96::21" },
  "static-both": { ...both, clusterIP: "10.96.0.22", clusterIPs: ["10.96.0.22", "fd00:10:96::22"] },
  "second-taken": { ...both, clusterIP: "10.96.0.23", clusterIPs: ["10.96.0.23", "fd00:10:96::22"] },
  "static-outside": { clusterIP: "fd00:10:97::1" },
  "static-last": { clusterIP: "fd00:10:96::ffff" },
  "static-other-family": { clusterIP: "fd00:10:96::24", ipFamilies: ["IPv4"] },
  headless: { clusterIP: "None", selector: { name: "none" } },
  "headless-prefer": { clusterIP: "None", selector: { name: "none" }, ipFamilyPolicy: "PreferDualStack" },
  "headless-no-selector": { clusterIP: "None" },
};

export const scenarios: readonly Scenario[] = [
  ...eitherFirst("addresses of nodes, pods and the API", async (t) => {
    const paths = ["status.podIP", "status.podIPs", "status.hostIP", "status.hostIPs"];
    const env = paths.map((fieldPath, i) => ({ name: `V${i}`, valueFrom: { fieldRef: { fieldPath } } }));
    await t.pod("own", { containers: [shell("main", undefined, { env })] });
    await t.pod("host", { hostNetwork: true });
    for (const name of ["own", "host"]) {
      const { status } = await t.ready(name);
      t.observe(name, [status?.podIP, status?.podIPs, status?.hostIP, status?.hostIPs]);
    }
    t.observe("downward API", await t.sh("own", "echo $V0 $V1 $V2 $V3 $KUBERNETES_SERVICE_HOST $KUBERNETES_PORT"));
    t.observe(
      "hosts and name server",
      await t.sh("own", "grep own /etc/hosts | sort; grep nameserver /etc/resolv.conf"),
    );
    t.observe("node", (await t.get("Node", "node-1")).status?.addresses);
    t.observe("ServiceCIDR", (await t.get("ServiceCIDR", "kubernetes"))["spec"]);
    t.observe("API Service", await allocation(t.api.call("GET", "/api/v1/namespaces/default/services/kubernetes")));
    const connect = "nc -w 3 kubernetes.default 443 </dev/null";
    await settle(t, "a pod reaches the API", 0, async () => (await t.exec("own", connect)).code);
  }),

  ...eitherFirst("allocation of cluster IPs", async (t) => {
    for (const [name, spec] of Object.entries(requests))
      t.observe(name, await allocation(createService(t, name, spec)));
    const { metadata } = await t.get("IPAddress", "fd00:10:96::20");
    t.observe("IPAddress", metadata?.labels);
  }),

  ...eitherFirst("a Service gains and loses its second family", async (t, primary) => {
    const { spec: first } = await createService(t, "web", { selector: { name: "server" } });
    await dualPod(t, "server");
    const change = (spec: object): Promise<unknown> => allocation(t.patch("Service", "web", { spec }));
    const slices = async (name: string, count: number): Promise<void> => {
      const all = await t.untilAll(
        "EndpointSlice",
        (found) => found.length === count && found.every(({ endpoints }) => endpoints?.length === 1),
      );
      t.observe(name, all.map(({ addressType, endpoints }) => `${addressType} ${endpoints[0]?.addresses[0]}`).sort());
    };
    await slices("slices of one family", 1);
    t.observe("upgrade", await change({ ipFamilyPolicy: "PreferDualStack" }));
    await slices("slices of both", 2);
    const { clusterIPs = [], ipFamilies = [] } = (await t.get("Service", "web")).spec ?? {};
    const replace = (path: string, value: unknown): Promise<unknown> =>
      allocation(t.patch("Service", "web", [{ op: "replace", path: `/spec/${path}`, value }]));
    t.observe("one address, still dual", await replace("clusterIPs", clusterIPs.slice(0, 1)));
    t.observe("one family, still dual", await replace("ipFamilies", ipFamilies.slice(0, 1)));
    t.observe("families swapped", await replace("ipFamilies", ipFamilies.toReversed()));
    t.observe(
      "another second address",
      await replace("clusterIPs/1", primary === "IPv4" ? "fd00:10:96::30" : "10.96.0.30"),
    );
    const bare = { metadata: { name: "web" }, spec: { selector: { name: "server" }, ports: first?.ports } };
    const replaced = t.api.call<Service>("PUT", t.path("Service", "web"), bare);
    t.observe("replaced without addresses", await allocation(replaced));
    t.observe("they stay", String((await replaced).spec?.clusterIPs) === String(clusterIPs));
    t.observe("downgrade", await change({ ipFamilyPolicy: "SingleStack" }));
    await slices("slices after the downgrade", 1);
    t.observe("the second address is free", await allocation(createService(t, "next", { clusterIP: clusterIPs[1] })));
  }),

  ...eitherFirst("traffic between pods and through Services", async (t) => {
    const service = await createService(t, "web", { ...toServer, type: "NodePort" });
    const local = await createService(t, "local", { ...toServer, type: "NodePort", externalTrafficPolicy: "Local" });
    const sticky = await createService(t, "sticky", { ...toServer, sessionAffinity: "ClientIP" });
    const empty = await createService(t, "empty", { ...both, selector: { name: "none" } });
    for (const family of families)
      await createService(t, family.toLowerCase(), { selector: { name: "server" }, ipFamilies: [family] });
    const [server, client] = await Promise.all([dualPod(t, "server"), dualPod(t, "client", { nodeName: "node-2" })]);
    const observe = <T>(name: string, awaited: T, probe: (family: string) => Promise<T>): Promise<void> =>
      settle(t, name, inBoth(awaited), () => each(families, probe));
    const at = (one: Service, family: string): string => joinHostPort(clusterIp(one, family), 80);
    const nodePort = ({ spec }: Service, node: number, family: string): string =>
      joinHostPort(nodeIp(node, family), spec?.ports?.[0]?.nodePort ?? 0);
    await observe(
      "a pod sees a pod's address",
      true,
      async (family) => (await seenAs(t, "client", joinHostPort(podIp(server, family), 80))) === podIp(client, family),
    );
    await observe(
      "also through a cluster IP",
      true,
      async (family) => (await seenAs(t, "client", at(service, family))) === podIp(client, family),
    );
    await observe("hairpin", "server", (family) => fetchFrom(t, "server", at(service, family)));
    await observe("affinity", "server", (family) => fetchFrom(t, "client", at(sticky, family)));
    await observe("no endpoints", "refused", (family) => fetchFrom(t, "client", at(empty, family)));
    await observe("one family, by name", "server", (family) => fetchFrom(t, "client", family.toLowerCase()));
    await observe("node port of another node", "server", (family) => fetchFromHost(nodePort(service, 2, family)));
    await settle(t, "local policy keeps the client", { IPv4: "[::ffff:172.30.0.1]", IPv6: "[fd00:172:30::1]" }, () =>
      each(families, (family) => fetchFromHost(nodePort(local, 1, family), "/cgi-bin/client")),
    );
    await observe("local policy without an endpoint", "failed", (family) => fetchFromHost(nodePort(local, 2, family)));
    const proxied = (path: string): Promise<string> => t.api.text(`${path}/proxy/`).then((text) => text.trim());
    t.observe("API proxy to a pod", await proxied(t.path("Pod", "server:80")));
    await observe("API proxy to a Service", "server", (family) =>
      proxied(t.path("Service", `${family.toLowerCase()}:http`)),
    );
    const endpoints = (family: string) =>
      t.until("Endpoints", family.toLowerCase(), ({ subsets }) => subsets?.[0]?.addresses);
    t.observe(
      "Endpoints",
      await each(families, async (family) => (await endpoints(family)).subsets?.[0]?.addresses?.[0]?.ip),
    );
  }),

  ...eitherFirst("DNS records", async (t) => {
    const service = await createService(t, "web", toServer);
    await createService(t, "ipv6", { ipFamilies: ["IPv6"] });
    await createService(t, "headless", { ...toServer, clusterIP: "None" });
    const server = await dualPod(t, "server", { hostname: "one", subdomain: "headless" });
    const { host, port } = await addOnAddress(t, "kube-dns", "dns");
    const resolver = new Resolver({ timeout: 2_000, tries: 2 });
    resolver.setServers([joinHostPort(host, port)]);
    const answers = (asked: Promise<readonly string[]>): Promise<readonly string[]> =>
      asked.then(
        (found) => found.toSorted(),
        (error: unknown) => [(error as { code: string }).code],
      );
    const addresses = (name: string): Promise<Record<string, readonly string[]>> =>
      each(["A", "AAAA"], (type) => {
        const full = `${name}.${t.namespace}.${name.startsWith("fd00") ? "pod" : "svc"}.cluster.local`;
        return answers(type === "A" ? resolver.resolve4(full) : resolver.resolve6(full));
      });
    await settle(t, "headless", { A: [podIp(server, "IPv4")], AAAA: [podIp(server, "IPv6")] }, () =>
      addresses("headless"),
    );
    for (const name of ["web", "ipv6", "one.headless", "fd00-10-244-1--5"]) t.observe(name, await addresses(name));
    t.observe(
      "reverse of a Service",
      await each(families, (family) => answers(resolver.reverse(clusterIp(service, family)))),
    );
    const names = (family: string) => answers(resolver.reverse(podIp(server, family)));
    t.observe(
      "reverse of a pod",
      await each(families, async (family) => (await names(family)).find((name) => name.startsWith("one."))),
    );
    t.observe(
      "SRV",
      await resolver
        .resolveSrv(`_http._tcp.headless.${t.namespace}.svc.cluster.local`)
        .then((all) => all.map(({ name }) => name)),
    );
  }),
];
