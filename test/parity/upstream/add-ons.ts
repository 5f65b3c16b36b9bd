// What an upstream cluster gets beyond Kubernetes' own programs: CoreDNS, nginx as ingress, and
// kube-network-policies. DNS and ingress run on the host and are published as Services, as they are in Keelson.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Service } from "@keelson/api";
import { onNode } from "../../../libs/installer/local/src/machines/node-machine.ts";
import { connectApi } from "../../interop/conformance/framework/api.ts";
import { eventually, runCommand } from "../../e2e/local-cluster.ts";
import { nginxPorts } from "./add-ons/nginx/nginx-config.ts";
import type { UpstreamCluster } from "./cluster.ts";
import { startLimitMs } from "./control-plane.ts";

/** `go -C test/parity/upstream/add-ons/go install ./...` builds the first two. */
export const addOnPrograms = ["coredns", "network-policies", "nginx"];

const dnsPort = 10_053;
const started = new WeakSet<UpstreamCluster>();

/** Runs once the control plane is ready, and again after the nodes were powered on. */
export async function startAddOns(cluster: UpstreamCluster): Promise<void> {
  await Promise.all(cluster.nodes.map(({ machine }) => enforcePolicies(cluster, machine.name, onNode(machine))));
  if (started.has(cluster)) return;
  started.add(cluster);
  const { directory, kubeconfig, network, nodes, programs } = cluster;
  writeFileSync(join(directory, "Corefile"), corefile(cluster));
  programs.start("coredns", ["coredns", "-conf", "Corefile"]);
  const externalIPs = nodes.map(({ machine }) => machine.network.address);
  const controller = join(import.meta.dirname, "add-ons/nginx/main.ts");
  programs.start("ingress", [process.execPath, controller, kubeconfig, network.gateway, ...externalIPs]);
  await publish(cluster, "kube-dns", { clusterIP: network.families[0].dnsAddress }, [
    { name: "dns", protocol: "UDP", port: 53, targetPort: dnsPort },
    { name: "dns-tcp", protocol: "TCP", port: 53, targetPort: dnsPort },
  ]);
  await publish(cluster, "ingress", { externalIPs, ipFamilies: ["IPv4"] }, [
    { name: "http", protocol: "TCP", port: 80, targetPort: nginxPorts.http },
    { name: "https", protocol: "TCP", port: 443, targetPort: nginxPorts.https },
  ]);
}

/** Its own rules need nftables' `queue`, which not every kernel has, so iptables hands it the packets. */
async function enforcePolicies(cluster: UpstreamCluster, node: string, enter: readonly string[]): Promise<void> {
  const name = `${node}-network-policies`;
  await cluster.programs.kill(name);
  cluster.programs.start(name, [...enter, "env", `KUBECONFIG=${cluster.kubeconfig}`, "network-policies"]);
  const rule = "-t mangle -A FORWARD -m conntrack --ctstate NEW -j NFQUEUE --queue-num 100 --queue-bypass";
  for (const { family } of cluster.network.families) {
    const iptables = family === "IPv4" ? "iptables" : "ip6tables";
    const [program = "", ...words] = [...enter, iptables, "--wait", ...rule.split(" ")];
    const { code, err } = await runCommand(program, words);
    if (code !== 0) throw new Error(`${iptables} on ${node}: ${err}`);
  }
}

/** kubeadm's settings, without the cache, which would hide changes. Names outside the cluster are refused. */
function corefile({ kubeconfig, network }: UpstreamCluster): string {
  return `cluster.local:${dnsPort} in-addr.arpa:${dnsPort} ip6.arpa:${dnsPort} {
  bind ${network.families[0].gateway}
  errors
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    kubeconfig ${kubeconfig}
    pods insecure
    ttl 30
  }
  loadbalance
}
`;
}

type Port = { readonly name: string; readonly protocol: string; readonly port: number; readonly targetPort: number };

async function publish(cluster: UpstreamCluster, name: string, spec: object, ports: readonly Port[]): Promise<void> {
  const api = connectApi(cluster.kubeconfig);
  const service = { metadata: { name, labels: { "k8s-app": name } }, spec: { ...spec, ports } };
  const created = await eventually(
    `Service ${name}`,
    () => api.call<Service>("POST", "/api/v1/namespaces/kube-system/services", service),
    startLimitMs,
  );
  const [addressType] = created.spec?.ipFamilies ?? [];
  await api.call("POST", "/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices", {
    metadata: { name, labels: { "kubernetes.io/service-name": name } },
    addressType,
    ports: ports.map(({ targetPort, ...port }) => ({ ...port, port: targetPort })),
    endpoints: [{ addresses: [cluster.network.families.find(({ family }) => family === addressType)?.gateway] }],
  });
  api.close();
}
