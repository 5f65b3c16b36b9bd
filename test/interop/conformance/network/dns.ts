// Cluster DNS as seen from a pod, and the pod's hosts file.
import assert from "node:assert/strict";
import { createService, HTTP_PORT, ready, startCaller, startServers } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { shell, type TestContext, waits } from "../framework/test-context.ts";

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

async function ask(context: TestContext, caller: string, transport: "udp" | "tcp", type: RecordType, name: string) {
  const viaTcp = transport === "tcp" ? ["env", "RES_OPTIONS=use-vc"] : [];
  const command = ["node", "--input-type=module", "-e", query, name, type];
  return JSON.parse(await context.exec(caller, [...viaTcp, ...command])) as readonly unknown[];
}

/** The name has these records, in any order, over UDP and over TCP. */
async function has(context: TestContext, caller: string, type: RecordType, name: string, expected: readonly unknown[]) {
  const wanted = expected.map((record) => JSON.stringify(record)).sort();
  for (const transport of ["udp", "tcp"] as const) {
    await context.eventually(`${name} ${type} over ${transport} to be ${wanted.join(", ")}`, async () => {
      const seen = await ask(context, caller, transport, type, name);
      return (
        seen
          .map((record) => JSON.stringify(record))
          .sort()
          .join() === wanted.join()
      );
    });
  }
}

async function hasPort(context: TestContext, caller: string, name: string, port: number): Promise<void> {
  for (const transport of ["udp", "tcp"] as const) {
    await context.eventually(`${name} over ${transport} to lead to port ${port}`, async () => {
      const seen = (await ask(context, caller, transport, "SRV", name)) as readonly { readonly port: number }[];
      return seen.length > 0 && seen.every((record) => record.port === port);
    });
  }
}

/** Creates a ClusterIP Service `web` and a headless one; returns the cluster IP and the server pod's IP. */
async function startServices(context: TestContext): Promise<{ readonly web: string; readonly server: string }> {
  const { spec } = await createService(context, "web", { ports: [{ name: "http", port: 80, targetPort: HTTP_PORT }] });
  await createService(context, "headless", { clusterIP: "None", ports: [{ name: "http", port: HTTP_PORT }] });
  const [server] = await startServers(context, 1);
  return { web: spec?.clusterIP as string, server: server?.status?.podIP as string };
}

/** Starts a client pod with a hostname under a headless Service. */
async function startNamedPod(context: TestContext): Promise<string> {
  await createService(context, "headless", { clusterIP: "None", ports: [{ name: "http", port: 80 }] });
  const spec = { hostname: "querier", subdomain: "headless", containers: [shell(context, waits)] };
  await context.pod(spec, { name: "named", labels: { app: "server" } });
  return (await ready(context, "named")).status?.podIP as string;
}

async function checkHosts(context: TestContext, pod: string, subdomain: string): Promise<void> {
  const full = `querier.${subdomain}.${context.namespace}.svc.cluster.local`;
  const hosts = await context.exec(pod, ["cat", "/etc/hosts"]);
  assert.match(hosts, new RegExp(`^[\\d.]+\\s+${full.replaceAll(".", "\\.")}\\s+querier$`, "m"));
}

export const tests: Tests = {
  "DNS should provide DNS for the cluster": async (context) => {
    const caller = await startCaller(context);
    const path = "/api/v1/namespaces/default/services/kubernetes";
    const { spec } = await context.read<{ spec: { clusterIP: string } }>(path);
    await has(context, caller, "A", "kubernetes.default.svc.cluster.local", [spec.clusterIP]);
  },

  "DNS should provide /etc/hosts entries for the cluster": async (context) => {
    const spec = { hostname: "querier", subdomain: "no-service", containers: [shell(context, waits)] };
    await context.pod(spec, { name: "named" });
    await ready(context, "named");
    await checkHosts(context, "named", "no-service");
  },

  "DNS should provide DNS for services": async (context) => {
    const { web, server } = await startServices(context);
    const caller = await startCaller(context);
    const domain = `${context.namespace}.svc.cluster.local`;
    await has(context, caller, "A", `headless.${domain}`, [server]);
    await hasPort(context, caller, `_http._tcp.headless.${domain}`, HTTP_PORT);
    await hasPort(context, caller, `_http._tcp.web.${domain}`, 80);
    const reverse = `${web.split(".").reverse().join(".")}.in-addr.arpa`;
    await has(context, caller, "PTR", reverse, [`web.${domain}`]);
  },

  "DNS should resolve DNS of partial qualified names for services [LinuxOnly]": async (context) => {
    const { web, server } = await startServices(context);
    const caller = await startCaller(context);
    for (const rest of ["", `.${context.namespace}`, `.${context.namespace}.svc`]) {
      await has(context, caller, "A", `headless${rest}`, [server]);
      await has(context, caller, "A", `web${rest}`, [web]);
    }
    await hasPort(context, caller, `_http._tcp.headless.${context.namespace}.svc`, HTTP_PORT);
    await hasPort(context, caller, `_http._tcp.web.${context.namespace}.svc`, 80);
  },

  "DNS should provide DNS for pods for Hostname": async (context) => {
    const address = await startNamedPod(context);
    await checkHosts(context, "named", "headless");
    await has(context, "named", "A", `querier.headless.${context.namespace}.svc.cluster.local`, [address]);
  },

  "DNS should provide DNS for pods for Subdomain": async (context) => {
    const address = await startNamedPod(context);
    await has(context, "named", "A", `headless.${context.namespace}.svc.cluster.local`, [address]);
  },

  "DNS should provide DNS for ExternalName services": async (context) => {
    const caller = await startCaller(context);
    const name = `outside.${context.namespace}.svc.cluster.local`;
    await createService(context, "outside", { type: "ExternalName", externalName: "foo.example.com" });
    await has(context, caller, "CNAME", name, ["foo.example.com"]);
    await context.patch("services/outside", { spec: { externalName: "bar.example.com" } });
    await has(context, caller, "CNAME", name, ["bar.example.com"]);
    const { spec } = await context.patch<{ spec: { clusterIP: string } }>("services/outside", {
      spec: { type: "ClusterIP", externalName: null, ports: [{ name: "http", port: 80 }] },
    });
    await has(context, caller, "A", name, [spec.clusterIP]);
  },

  "DNS should support configurable pod DNS nameservers": async (context) => {
    const { shell: output } = await context.run({
      dnsPolicy: "None",
      dnsConfig: { nameservers: ["192.0.2.7"], searches: ["resolv.conf.local"] },
      containers: [shell(context, "cat /etc/resolv.conf")],
    });
    assert.deepEqual(output?.trim().split("\n").sort(), ["nameserver 192.0.2.7", "search resolv.conf.local"]);
  },
};
