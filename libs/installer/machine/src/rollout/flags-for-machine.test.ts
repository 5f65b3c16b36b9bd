// Proves that `keelson reconfigure --all` changes, and so restarts, only the machines that a flag concerns.
import { fulfils, type MachineRole, type MachineSettings } from "@keelson/lifecycle";
import { expect, test } from "vitest";
import { withFlags } from "./flags-for-machine.ts";

const roles = ["control-plane", "store", "worker"] as const;

function settingsOf(role: MachineRole): MachineSettings {
  const ranges = { podSubnet: "10.244.0.0/16", serviceSubnet: "10.96.0.0/12", dnsDomain: "cluster.local" };
  const cluster = { clusterName: "test", storeToken: "test", certSANs: [], historyMs: 0, ...ranges };
  const own = { name: "one", address: "10.0.0.1", apiPort: 6443, runtime: "hollow", labels: [], taints: [] } as const;
  const extraArgs = role === "worker" ? { kubelet: { "max-pods": "50" } } : {};
  return { format: 1, role, ...own, extraArgs, cluster, apiServers: [] };
}

function isDone(settings: MachineSettings, flags: Record<string, unknown>): boolean {
  const change = { kind: "reconfigure", flags, ignoredPreflightErrors: [] } as const;
  const release = { version: "1.0.0" };
  const facts = {
    settings,
    release,
    architecture: "amd64",
    rollbackPoint: undefined,
    rebootedFor: undefined,
    withFlags,
  };
  return fulfils({ id: "1", change, direction: "forward", minReadyMs: 0 }, facts, release);
}

test.each<[Record<string, unknown>, readonly MachineRole[]]>([
  [{ "extra-args": ["kubelet.max-pods=50"] }, ["control-plane"]],
  [{ "extra-args": ["kubelet.max-pods=60"] }, ["control-plane", "worker"]],
  [{ "extra-args": ["apiserver.v=2"] }, ["control-plane"]],
  [{ "extra-args": ["store.snapshot-count=5000"] }, ["control-plane", "store"]],
  [{ "remove-extra-args": ["kubelet.max-pods"] }, ["worker"]],
  [{ history: 3_600_000 }, ["control-plane", "store"]],
  [{ disable: ["ingress"] }, ["control-plane", "worker"]],
  [{ disable: [] }, []],
  [{ "ignore-checks": ["firewall"] }, roles],
])("%j changes %j, once", (flags, concerned) => {
  expect(roles.filter((role) => !isDone(settingsOf(role), flags))).toEqual(concerned);
  const changed = roles.map((role) => withFlags(settingsOf(role), flags));
  expect(changed.map((settings) => [settings.role, isDone(settings, flags)])).toEqual(
    roles.map((role) => [role, true]),
  );
});

test("a flag of a later release is rejected by name", () => {
  expect(() => withFlags(settingsOf("worker"), { future: true })).toThrow("has no --future");
});
