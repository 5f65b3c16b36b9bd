// A pod's host name, DNS files, host ports, and the namespaces that it shares.
import { image, shell } from "../../manifests.ts";
import { podState } from "../../pod-state.ts";
import type { Context, Scenario } from "../../scenario.ts";
import {
  configMap,
  createPod,
  deleted,
  killSandbox,
  observeEvent,
  prints,
  reports,
  running,
  scenario,
  sidecar,
} from "./steps.ts";

const names = "hostname; tail -n 1 /etc/hosts";
const resolvConf = "cat /etc/resolv.conf";
const onHost = { hostNetwork: true, nodeName: "node-1" };

async function get(t: Context, address: string): Promise<string> {
  return (await t.onNode("node-1", `timeout 5 busybox wget -qO- http://${address}/`)).out.trim();
}

const served = (t: Context, port: number) =>
  t.eventually(`an answer on ${port}`, () => get(t, `${t.nodes[0].address}:${port}`));
const web = (hostPort: number, more: object = {}) => ({
  name: "main",
  image,
  ports: [{ containerPort: 80, hostPort, ...more }],
});

export const scenarios: readonly Scenario[] = [
  prints("the default hosts file and resolv.conf", `cat /etc/hosts; ${resolvConf}`),
  prints("hostname and subdomain", `${names}; hostname -f`, {
    fields: ["PodSpec.hostname", "PodSpec.subdomain"],
    spec: { hostname: "db", subdomain: "data" },
  }),
  prints("setHostnameAsFQDN", names, {
    fields: ["PodSpec.setHostnameAsFQDN"],
    spec: { subdomain: "data", setHostnameAsFQDN: true },
  }),
  prints("hostnameOverride", names, {
    fields: ["PodSpec.hostnameOverride"],
    spec: { hostname: "db", subdomain: "data", hostnameOverride: "other.example.com" },
  }),
  reports("a fully qualified host name of more than 64 characters", "FailedCreatePodSandBox", {
    spec: { hostname: "h".repeat(40), subdomain: "data", setHostnameAsFQDN: true },
  }),
  scenario("a long pod name is cut to a valid host name", {}, async (t) => {
    const name = `${"a".repeat(61)}--tail`;
    await t.pod(name);
    await t.ready(name);
    t.observe("host name", await t.sh(name, names));
  }),
  prints("host aliases", "tail -n 4 /etc/hosts", {
    fields: ["PodSpec.hostAliases.ip", "HostAlias.hostnames"],
    spec: {
      hostAliases: [
        { ip: "192.0.2.1", hostnames: ["a.test", "b.test"] },
        { ip: "2001:db8::1", hostnames: ["c.test"] },
      ],
    },
  }),
  prints("host aliases on the host network", "head -n 1 /etc/hosts; tail -n 2 /etc/hosts", {
    spec: { ...onHost, hostAliases: [{ ip: "192.0.2.1", hostnames: ["a.test"] }] },
  }),
  prints("a volume at /etc/hosts replaces the managed file", "cat /etc/hosts", {
    objects: [configMap("map", { hosts: "192.0.2.9 own" })],
    spec: { volumes: [{ name: "v", configMap: { name: "map" } }] },
    container: { volumeMounts: [{ name: "v", mountPath: "/etc/hosts", subPath: "hosts" }] },
  }),
  prints("dnsPolicy Default", resolvConf, { fields: ["PodSpec.dnsPolicy"], spec: { dnsPolicy: "Default" } }),
  prints("dnsPolicy None", resolvConf, {
    fields: ["PodSpec.dnsConfig.nameservers", "PodDNSConfig.searches", "PodDNSConfig.options.name"],
    spec: {
      dnsPolicy: "None",
      dnsConfig: { nameservers: ["192.0.2.1"], searches: ["a.test", "b.test."], options: [{ name: "edns0" }] },
    },
  }),
  prints("dnsConfig is merged with the cluster's settings", resolvConf, {
    fields: ["PodDNSConfigOption.value"],
    spec: {
      dnsConfig: {
        nameservers: ["192.0.2.1"],
        searches: ["cluster.local", "a.test"],
        options: [{ name: "ndots", value: "2" }],
      },
    },
  }),
  reports("more than three name servers", "DNSConfigForming", {
    spec: { dnsConfig: { nameservers: ["192.0.2.1", "192.0.2.2", "192.0.2.3"] } },
  }),
  prints("a pod on the host network has the node's name and resolvers", `hostname; ${resolvConf}; echo $IP`, {
    fields: ["PodSpec.hostNetwork"],
    spec: { ...onHost, hostname: "ignored" },
    container: { env: [{ name: "IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } }] },
  }),
  prints("dnsPolicy ClusterFirstWithHostNet", resolvConf, {
    spec: { ...onHost, dnsPolicy: "ClusterFirstWithHostNet" },
  }),
  prints("containers do not see each other's processes", "echo $$$$; ps -o comm | grep -c '^sleep'", {
    spec: { initContainers: [shell("side", undefined, sidecar)] },
  }),
  prints(
    "shareProcessNamespace shows the sandbox and the other containers",
    "cat /proc/1/comm; until pidof sleep >/dev/null; do usleep 200000; done; echo sees the sidecar",
    {
      fields: ["PodSpec.shareProcessNamespace"],
      spec: { shareProcessNamespace: true, initContainers: [shell("side", undefined, sidecar)] },
    },
  ),
  ...(["pid", "ipc"] as const).map((kind) => {
    const field = kind === "pid" ? "hostPID" : "hostIPC";
    return scenario(
      `${field} shares only that namespace with the node`,
      { fields: [`PodSpec.${field}`] },
      async (t) => {
        await t.pod("p", { nodeName: "node-1", [field]: true });
        await t.ready("p");
        const script = "for kind in pid ipc net; do readlink /proc/self/ns/$kind; done";
        const [inPod, { out }] = [await t.sh("p", script), await t.onNode("node-1", script)];
        t.observe(
          "shared",
          inPod
            .split("\n")
            .filter((link) => out.includes(link))
            .map((link) => link.slice(0, 3)),
        );
      },
    );
  }),
  prints("containers share /dev/shm", "cat /dev/shm/file; df -k /dev/shm | awk 'NR == 2 {print $2}'", {
    spec: { initContainers: [shell("init", "echo shared > /dev/shm/file")] },
  }),
  scenario(
    "a host port forwards to the container, and is free after deletion",
    { fields: ["Container.ports.hostPort", "ContainerPort.containerPort"] },
    async (t) => {
      await t.pod("p", { nodeName: "node-1", containers: [web(18_001)] });
      t.observe("first", await served(t, 18_001));
      await deleted(t);
      await t.pod("next", { nodeName: "node-1", containers: [web(18_001)] });
      t.observe("second", await served(t, 18_001));
    },
  ),
  scenario("a host port is bound to its hostIP only", { fields: ["ContainerPort.hostIP"] }, async (t) => {
    await t.pod("p", { nodeName: "node-1", containers: [web(18_002, { hostIP: "127.0.0.1" })] });
    t.observe("loopback", await t.eventually("an answer", () => get(t, "127.0.0.1:18002")));
    t.observe("node address", await get(t, `${t.nodes[0].address}:18002`));
  }),
  scenario("a host port conflicts only within its protocol", { fields: ["ContainerPort.protocol"] }, async (t) => {
    await t.pod("first", { nodeName: "node-1", containers: [web(18_003)] });
    await t.ready("first");
    await t.pod("udp", { nodeName: "node-1", containers: [web(18_003, { protocol: "UDP" })] });
    await t.pod("p", { nodeName: "node-1", containers: [web(18_003)] });
    t.observe("UDP", (await t.ready("udp")).status?.phase);
    const { status } = await t.finished("p");
    t.observe("TCP", [status?.reason, status?.message]);
  }),
  scenario("a sidecar's host port", { slow: true }, async (t) => {
    await t.pod("p", { nodeName: "node-1", initContainers: [{ ...web(18_004), name: "side", ...sidecar }] });
    await t.ready("p");
    await t.sleep(2);
    t.observe("answer", await get(t, `${t.nodes[0].address}:18004`));
  }),
  scenario("a host port answers again after the sandbox has died", { slow: true }, async (t) => {
    await t.pod("p", { nodeName: "node-1", shareProcessNamespace: true, containers: [web(18_005)] });
    await served(t, 18_005);
    await t.ready("p");
    await killSandbox(t);
    t.observe("state", podState(await running(t, "main", 1)));
    t.observe("answer", await served(t, 18_005));
    await observeEvent(t, "SandboxChanged");
    t.observe("addresses", (await t.get("Pod", "p")).status?.podIPs);
  }),
  scenario(
    "a pod whose RuntimeClass names an unknown handler does not start",
    { fields: ["PodSpec.runtimeClassName"] },
    async (t) => {
      await t.create({ kind: "RuntimeClass", metadata: { name: t.namespace }, handler: "absent" });
      await t.eventually("admission to know the class", () =>
        createPod(t, undefined, { spec: { runtimeClassName: t.namespace } }).then(() => true),
      );
      await observeEvent(t, "FailedCreatePodSandBox", /absent/);
    },
  ),
];
