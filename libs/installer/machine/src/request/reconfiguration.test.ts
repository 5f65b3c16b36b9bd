// Proves that `keelson reconfigure` changes only what its flags name, and rejects what could not take effect.
import { parseFlags } from "@keelson/process";
import { expect, test } from "vitest";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { reconfigured, reconfigureFlags } from "./reconfiguration.ts";

const present: MachineSettings = {
  format: 1,
  name: "cp-1",
  role: "control-plane",
  address: "10.0.0.1",
  apiPort: 6443,
  runtime: "containerd",
  labels: [],
  taints: [],
  apiServers: [],
  extraArgs: { kubelet: { "max-pods": "50" } },
  cluster: {
    clusterName: "test",
    storeToken: "token",
    floatingIp: "10.0.0.100",
    podSubnet: "10.244.0.0/16",
    serviceSubnet: "10.96.0.0/16",
    dnsDomain: "cluster.local",
    certSANs: ["old.example.com"],
    historyMs: 5,
    extraArgs: {},
  },
};

function change(argv: readonly string[], settings = present): MachineSettings {
  const parsed = parseFlags(reconfigureFlags, { argv });
  if (!parsed.ok) throw new Error(parsed.problems.join());
  return reconfigured(settings, parsed.values, parsed.given);
}

test("without flags nothing changes", () => {
  expect(change([])).toEqual(present);
});

test("flags of processes are added beside the others, and removed by name", () => {
  const added = change(["--extra-args=kubelet.node-labels=a=b,c=d,apiserver.audit-log-path=-"]);
  expect(added.extraArgs).toEqual({ kubelet: { "max-pods": "50", "node-labels": "a=b,c=d" } });
  expect(added.cluster.extraArgs).toEqual({ apiserver: { "audit-log-path": "-" } });
  expect(change(["--remove-extra-args=kubelet.node-labels,apiserver.audit-log-path"], added)).toEqual(present);
});

test("an empty value removes a setting", () => {
  const { cluster } = change(["--floating-ip=", "--apiserver-cert-extra-sans=", "--history=0"]);
  expect([cluster.floatingIp, cluster.certSANs, cluster.historyMs]).toEqual([undefined, [], 0]);
});

test.each([
  ["--extra-args=kubelt.max-pods=1", "there is no process kubelt"],
  ["--remove-extra-args=kubelet.port", "kubelet.port is not set"],
  ["--floating-ip=10.0.0.256", "must be an IPv4 address"],
  ["--control-plane-endpoint=https://api.example.com", "must be HOST or HOST:PORT"],
  ["--apiserver-cert-extra-sans=a b", "must be DNS names or addresses"],
])("%s is rejected", (flag, message) => {
  expect(() => change([flag])).toThrow(message);
});

test("a worker rejects the settings of a control plane", () => {
  expect(() => change(["--extra-args=store.log-level=debug"], { ...present, role: "worker" })).toThrow("is a worker");
});
