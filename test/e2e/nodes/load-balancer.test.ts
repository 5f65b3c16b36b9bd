// Proves that a LoadBalancer Service of a local cluster is reachable from the host with curl, and again after the node
// that announces its address loses its network. Prints how long the client had no response.
import { rmSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import {
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("load-balancer");
const waitMs = 120_000;
let machine: OfflineMachine;
let cluster: LocalCluster;

beforeAll(async () => {
  if (problem !== undefined) return;
  machine = createOfflineMachine(`keelson-lb-${process.pid}`);
  cluster = await startLocalCluster(
    [...smallControlPlane, "--nodes=2", "--runtime=containerd", "--ip-families=IPv4,IPv6"],
    dataDir,
    machine.enter,
  );
}, 400_000);

afterAll(async () => {
  await cluster?.down();
  machine?.remove();
  rmSync(dataDir, { recursive: true, force: true });
});

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${err}`);
  return out;
}

async function curl(address: string): Promise<string | undefined> {
  const { code, out } = await cluster.run("curl", [
    "-sf",
    "--noproxy",
    "*",
    "--connect-timeout",
    "0.2",
    "-m",
    "5",
    `http://${address.includes(":") ? `[${address}]` : address}/`,
  ]);
  return code === 0 ? out : undefined;
}

async function holdersOf(address: string): Promise<readonly string[]> {
  const holders: string[] = [];
  for (const { name, enter } of cluster.report.nodes) {
    const [command = "", ...words] = enter;
    if ((await cluster.run(command, [...words, "ip", "address"])).out.includes(` ${address}/`)) holders.push(name);
  }
  return holders;
}

test.skipIf(problem !== undefined)(
  `a LoadBalancer Service survives the loss of the announcing node (${problem ?? "skipped without root"})`,
  async () => {
    const labels = { app: "web" };
    const template = {
      metadata: { labels },
      spec: { containers: [{ name: "web", image: cluster.report.sample?.image }] },
    };
    const spec = { type: "LoadBalancer", selector: labels, ports: [{ port: 80 }] };
    const items = [
      {
        apiVersion: "apps/v1",
        kind: "DaemonSet",
        metadata: { name: "web" },
        spec: { selector: { matchLabels: labels }, template },
      },
      {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: "a" },
        spec: { ...spec, externalTrafficPolicy: "Local", ipFamilyPolicy: "RequireDualStack" },
      },
      { apiVersion: "v1", kind: "Service", metadata: { name: "b" }, spec: { ...spec, loadBalancerIP: "192.0.2.1" } },
    ];
    expect((await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items }))).err).toBe("");
    await kubectl("rollout", "status", "daemonset/web", "--timeout=120s");
    const events = (name: string): Promise<string> => kubectl("events", `--for=service/${name}`);
    await eventually(
      "an Event",
      async () => (await events("b")).includes("is not in the load balancer address pool"),
      waitMs,
    );
    await kubectl("patch", "service", "b", "-p", '{"spec":{"loadBalancerIP":"172.30.0.150"}}');
    await eventually("the requested address", () => curl("172.30.0.150"), waitMs);

    const addresses = await kubectl("get", "service", "a", "-o", "jsonpath={.status.loadBalancer.ingress[*].ip}");
    expect(addresses).toBe("172.30.0.100 fd00:172:30::1000");
    for (const address of addresses.split(" ")) {
      const holder = await eventually(
        "one holder",
        async () => {
          const holders = await holdersOf(address);
          return holders.length === 1 && holders[0];
        },
        waitMs,
      );
      const before = await eventually("a response", () => curl(address), waitMs);
      await eventually("an Event", async () => (await events("a")).includes(`${holder} announces ${address}`), waitMs);
      const link = holder.replace("node-", "keelson0n");
      await cluster.run("ip", ["link", "set", link, "nomaster"]);
      const lostMs = performance.now();
      const after = await eventually("a response from the other node", () => curl(address), waitMs);
      process.stdout.write(`${address}: no response for ${Math.round(performance.now() - lostMs)} ms\n`);
      expect(after).not.toBe(before);
      await cluster.run("ip", ["link", "set", link, "master", "keelson0"]);
    }

    await kubectl("delete", "service", "a");
    await eventually("the address to be released", async () => (await holdersOf("172.30.0.100")).length === 0, waitMs);
  },
  400_000,
);
