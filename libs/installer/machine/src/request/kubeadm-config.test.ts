// Proves that kubeadm configuration files are read in both API versions, with CRLF and with empty documents, and that
// ignored settings are listed.
import { AppError } from "@keelson/base";
import { readExtraArgs } from "@keelson/components";
import { expect, test } from "vitest";
import { readKubeadmConfig } from "./kubeadm-config.ts";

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
  expect(readKubeadmConfig(beta4)).toEqual({ flags, ignored: ["ClusterConfiguration.kubernetesVersion"] });
});

test("a byte order mark and the line ends of Windows change nothing", () => {
  expect(readKubeadmConfig(`\uFEFF${beta4.replaceAll("\n", "\r\n")}`).flags).toEqual(flags);
});

test("flags for processes were a mapping before", () => {
  const beta3 = `apiVersion: kubeadm.k8s.io/v1beta3\nkind: ClusterConfiguration\nscheduler: { extraArgs: { v: "2" } }\n`;
  expect(readKubeadmConfig(beta3).flags).toEqual({ "extra-args": "scheduler.v=2" });
});

test("a file of another kind is refused with what was looked for", () => {
  for (const text of ["", "---\n", "apiVersion: v1\nkind: Pod\n"])
    expect(() => readKubeadmConfig(text)).toThrow(/no InitConfiguration, ClusterConfiguration or JoinConfiguration/);
  expect(() => readKubeadmConfig("a: [")).toThrow(AppError);
});

test("flags for processes keep the commas of their values, and go to the machine or to the cluster", () => {
  expect(readExtraArgs(flags["extra-args"].split(","))).toEqual({
    machine: { kubelet: { "max-pods": "250", "node-labels": "a=b,c=d" } },
    cluster: { apiserver: { "audit-log-path": "/var/log/audit.log" } },
  });
  expect(() => readExtraArgs(["max-pods=250"])).toThrow(/PROCESS.FLAG=VALUE/);
});
