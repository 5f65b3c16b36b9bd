// Cluster DNS as seen from a pod, and the pod's hosts file.
import assert from "node:assert/strict";
import { createService, HTTP_PORT, ready, startCaller, startServers } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { shell, type Trial, waits } from "../framework/trial.ts";

type RecordType = "A" | "SRV" | "CNAME" | "PTR";

/** Looks for records below each domain of the pod's search path, then for the name as it is. */
const query = `
  import { readFileSync } from "node:fs";
  import dns from "node:dns/promises";
  const [, name, type] = process.argv;
  const [, search = ""] = /^search (.+)$/m.exec(readFileSync("/etc/resolv.conf", "utf8")) ?? [];
  let found = [];
  for (const domain of [...search.split(" ").map((each) => "." + each), ""])
    if (found.length === 0) found = await dns.resolve(name + domain, type).catch(() => []);
  process.stdout.write(JSON.stringify(found));`;

async function ask(trial: Trial, caller: string, transport: "udp" | "tcp", type: RecordType, name: string) {
  const viaTcp = transport === "tcp" ? ["env", "RES_OPTIONS=use-vc"] : [];
  const command = ["node", "--input-type=module", "-e", query, name, type];
  return JSON.parse(await trial.exec(caller, [...viaTcp, ...command])) as readonly unknown[];
}

/** The name has these records, in any order, over UDP and over TCP. */
async function has(trial: Trial, caller: string, type: RecordType, name: string, expected: readonly unknown[]) {
  const wanted = expected.map((record) => JSON.stringify(record)).sort();
  for (const transport of ["udp", "tcp"] as const) {
    await trial.eventually(`${name} ${type} over ${transport} to be ${wanted.join(", ")}`, async () => {
      const seen = await ask(trial, caller, transport, type, name);
      return (
        seen
          .map((record) => JSON.stringify(record))
          .sort()
          .join() === wanted.join()
      );
    });
  }
}

async function hasPort(trial: Trial, caller: string, name: string, port: number): Promise<void> {
  for (const transport of ["udp", "tcp"] as const) {
    await trial.eventually(`${name} over ${transport} to lead to port ${port}`, async () => {
      const seen = (await ask(trial, caller, transport, "SRV", name)) as readonly { readonly port: number }[];
      return seen.length > 0 && seen.every((record) => record.port === port);
    });
  }
}

/** Creates a ClusterIP Service `web` and a headless one; returns the cluster IP and the server pod's IP. */
async function startServices(trial: Trial): Promise<{ readonly web: string; readonly server: string }> {
  const { spec } = await createService(trial, "web", { ports: [{ name: "http", port: 80, targetPort: HTTP_PORT }] });
  await createService(trial, "headless", { clusterIP: "None", ports: [{ name: "http", port: HTTP_PORT }] });
  const [server] = await startServers(trial, 1);
  return { web: spec?.clusterIP as string, server: server?.status?.podIP as string };
}

/** Starts a client pod with a hostname under a headless Service. */
async function startNamedPod(trial: Trial): Promise<string> {
  await createService(trial, "headless", { clusterIP: "None", ports: [{ name: "http", port: 80 }] });
  const spec = { hostname: "querier", subdomain: "headless", containers: [shell(trial, waits)] };
  await trial.pod(spec, { name: "named", labels: { app: "server" } });
  return (await ready(trial, "named")).status?.podIP as string;
}

async function checkHosts(trial: Trial, pod: string, subdomain: string): Promise<void> {
  const full = `querier.${subdomain}.${trial.namespace}.svc.cluster.local`;
  const hosts = await trial.exec(pod, ["cat", "/etc/hosts"]);
  assert.match(hosts, new RegExp(`^[\\d.]+\\s+${full.replaceAll(".", "\\.")}\\s+querier$`, "m"));
}

export const tests: Tests = {
  "DNS should provide DNS for the cluster": async (trial) => {
    const caller = await startCaller(trial);
    const path = "/api/v1/namespaces/default/services/kubernetes";
    const { spec } = await trial.read<{ spec: { clusterIP: string } }>(path);
    await has(trial, caller, "A", "kubernetes.default.svc.cluster.local", [spec.clusterIP]);
  },

  "DNS should provide /etc/hosts entries for the cluster": async (trial) => {
    const spec = { hostname: "querier", subdomain: "no-service", containers: [shell(trial, waits)] };
    await trial.pod(spec, { name: "named" });
    await ready(trial, "named");
    await checkHosts(trial, "named", "no-service");
  },

  "DNS should provide DNS for services": async (trial) => {
    const { web, server } = await startServices(trial);
    const caller = await startCaller(trial);
    const domain = `${trial.namespace}.svc.cluster.local`;
    await has(trial, caller, "A", `headless.${domain}`, [server]);
    await hasPort(trial, caller, `_http._tcp.headless.${domain}`, HTTP_PORT);
    await hasPort(trial, caller, `_http._tcp.web.${domain}`, 80);
    const reverse = `${web.split(".").reverse().join(".")}.in-addr.arpa`;
    await has(trial, caller, "PTR", reverse, [`web.${domain}`]);
  },

  "DNS should resolve DNS of partial qualified names for services [LinuxOnly]": async (trial) => {
    const { web, server } = await startServices(trial);
    const caller = await startCaller(trial);
    for (const rest of ["", `.${trial.namespace}`, `.${trial.namespace}.svc`]) {
      await has(trial, caller, "A", `headless${rest}`, [server]);
      await has(trial, caller, "A", `web${rest}`, [web]);
    }
    await hasPort(trial, caller, `_http._tcp.headless.${trial.namespace}.svc`, HTTP_PORT);
    await hasPort(trial, caller, `_http._tcp.web.${trial.namespace}.svc`, 80);
  },

  "DNS should provide DNS for pods for Hostname": async (trial) => {
    const address = await startNamedPod(trial);
    await checkHosts(trial, "named", "headless");
    await has(trial, "named", "A", `querier.headless.${trial.namespace}.svc.cluster.local`, [address]);
  },

  "DNS should provide DNS for pods for Subdomain": async (trial) => {
    const address = await startNamedPod(trial);
    await has(trial, "named", "A", `headless.${trial.namespace}.svc.cluster.local`, [address]);
  },

  "DNS should provide DNS for ExternalName services": async (trial) => {
    const caller = await startCaller(trial);
    const name = `outside.${trial.namespace}.svc.cluster.local`;
    await createService(trial, "outside", { type: "ExternalName", externalName: "foo.example.com" });
    await has(trial, caller, "CNAME", name, ["foo.example.com"]);
    await trial.patch("services/outside", { spec: { externalName: "bar.example.com" } });
    await has(trial, caller, "CNAME", name, ["bar.example.com"]);
    const { spec } = await trial.patch<{ spec: { clusterIP: string } }>("services/outside", {
      spec: { type: "ClusterIP", externalName: null, ports: [{ name: "http", port: 80 }] },
    });
    await has(trial, caller, "A", name, [spec.clusterIP]);
  },

  "DNS should support configurable pod DNS nameservers": async (trial) => {
    const { shell: output } = await trial.run({
      dnsPolicy: "None",
      dnsConfig: { nameservers: ["192.0.2.7"], searches: ["resolv.conf.local"] },
      containers: [shell(trial, "cat /etc/resolv.conf")],
    });
    assert.deepEqual(output?.trim().split("\n").sort(), ["nameserver 192.0.2.7", "search resolv.conf.local"]);
  },
};
