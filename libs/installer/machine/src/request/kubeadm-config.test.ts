// Proves that kubeadm configuration files are read in both API versions, with CRLF and with empty documents, and that
// a field which is unknown or not supported is an error.
import { readExtraArgs } from "@keelson/components";
import { expect, test } from "vitest";
import { initFlags, joinFlags } from "./flags.ts";
import { readKubeadmConfig } from "./kubeadm-config.ts";

const readForInit = (source: string) => readKubeadmConfig(source, "init");
const documentOf = (kind: string, fields: string): string =>
  `apiVersion: kubeadm.k8s.io/v1beta4\nkind: ${kind}\n${fields}\n`;
const cluster = (fields: string): string => documentOf("ClusterConfiguration", fields);

const beta4 = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: 10.0.0.1, bindPort: 6443 }
nodeRegistration:
  name: first
  taints: []
  kubeletExtraArgs: [{ name: max-pods, value: "250" }, { name: node-labels, value: "a=b,c=d" }]
bootstrapTokens: [{ token: abcdef.0123456789abcdef, ttl: 48h0m0s }]
---
---
# only a comment
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.0
networking: { podSubnet: 10.1.0.0/16, serviceSubnet: 10.2.0.0/16 }
apiServer:
  certSANs: [api.example.com, 10.0.0.100]
  extraArgs: [{ name: audit-log-path, value: /var/log/audit.log }]
`;

const flags = {
  "apiserver-advertise-address": "10.0.0.1",
  "apiserver-bind-port": "6443",
  "node-name": "first",
  "node-taints": "none",
  token: "abcdef.0123456789abcdef",
  "token-ttl": "48h0m0s",
  "pod-network-cidr": "10.1.0.0/16",
  "service-cidr": "10.2.0.0/16",
  "apiserver-cert-extra-sans": "api.example.com,10.0.0.100",
  "extra-args": "kubelet.max-pods=250,kubelet.node-labels=a=b,c=d,apiserver.audit-log-path=/var/log/audit.log",
};

test("settings become the flags that say the same; others are named", () => {
  expect(readForInit(beta4)).toEqual({ flags, ignored: ["ClusterConfiguration.kubernetesVersion"] });
});

test("a byte order mark and the line ends of Windows change nothing", () => {
  expect(readForInit(`\uFEFF${beta4.replaceAll("\n", "\r\n")}`).flags).toEqual(flags);
});

test("flags for processes were a mapping before", () => {
  const beta3 = `apiVersion: kubeadm.k8s.io/v1beta3\nkind: ClusterConfiguration\nscheduler: { extraArgs: { v: "2" } }\n`;
  expect(readForInit(beta3).flags).toEqual({ "extra-args": "scheduler.v=2" });
});

test("a file of another kind is refused with what was looked for", () => {
  for (const text of ["", "---\n", "apiVersion: v1\nkind: Pod\n"])
    expect(() => readForInit(text)).toThrow(/no InitConfiguration or ClusterConfiguration/);
});

test("a syntax error names its line in the whole file, and does not quote it", () => {
  expect(() => readForInit(`${beta4}token: secret: x\n`)).toThrow(
    /^the configuration file is not YAML: [^\n]* at line 20, column \d+$/,
  );
});

test.each([
  [cluster("networking: { podSubnets: 10.1.0.0/16 }"), "ClusterConfiguration.networking.podSubnets is unknown"],
  [cluster("networkng: {}"), "ClusterConfiguration.networkng is unknown"],
  [cluster("etcd: { external: { endpoints: [a] } }"), "etcd.external is not supported: the control planes run"],
  [cluster("networking: { podSubnet: [10.1.0.0/16] }"), "networking.podSubnet has the wrong type"],
  [cluster("networking: 10.1.0.0/16"), "networking has the wrong type"],
  [cluster("apiServer: { extraArgs: [{ name: v, valeu: '2' }] }"), "apiServer.extraArgs has the wrong type, or an"],
  [cluster("etcd: { local: { dataDir: /mnt/fast } }"), "etcd.local.dataDir cannot be chosen"],
  [cluster("proxy: { disabled: true }"), "use --disable proxy"],
  [`${cluster("")}---\n${cluster("")}`, "more than one ClusterConfiguration"],
  [`${cluster("")}---\nkind: KubeletConfiguration\nmaxPods: 9`, "kubelet.config=FILE"],
  [documentOf("InitConfiguration", "bootstrapTokens: [{ ttl: 1h }, { ttl: 2h }]"), "bootstrapTokens.1 is unknown"],
])("%j is an error", (source, message) => expect(() => readForInit(source)).toThrow(message));

test("kubeadm's own defaults are accepted", () => {
  const defaults = "dns: {}\nproxy: {}\napiServer: {}\netcd: { local: { dataDir: /var/lib/etcd } }";
  expect(readForInit(cluster(defaults)).flags).toEqual({});
});

test("each command reads its own documents, into flags that it has", () => {
  const fields = "nodeRegistration: { name: second }\ncontrolPlane: {}\nskipPhases: [preflight]";
  const both = `${beta4}---\n${documentOf("JoinConfiguration", fields)}`;
  expect(readForInit(both).flags).toEqual(flags);
  const ofJoin = readKubeadmConfig(both, "join").flags;
  expect(ofJoin).toEqual({ "node-name": "second", "control-plane": "true", "skip-phases": "preflight" });
  expect(Object.keys(initFlags)).toEqual(expect.arrayContaining(Object.keys(flags)));
  expect(Object.keys(joinFlags)).toEqual(expect.arrayContaining(Object.keys(ofJoin)));
});

test("flags for processes keep the commas of their values, and go to the machine or to the cluster", () => {
  expect(readExtraArgs(flags["extra-args"].split(","))).toEqual({
    machine: { kubelet: { "max-pods": "250", "node-labels": "a=b,c=d" } },
    cluster: { apiserver: { "audit-log-path": "/var/log/audit.log" } },
  });
  expect(() => readExtraArgs(["max-pods=250"])).toThrow(/PROCESS.FLAG=VALUE/);
});
