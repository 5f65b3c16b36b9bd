// Proves with real packets that a proxy avoids the endpoints of a node that it cannot reach, and of no other. Three
// machines are network namespaces. The proxy runs in this process, with its rules and its probes on the first machine.
// Each of the others has one endpoint.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters/http";
import {
  createNodeClock,
  createNodeDisk,
  createNodeEntropy,
  createNodeIcmpEcho,
  readTextFile,
} from "@keelson/adapters/node";
import { createMetrics } from "@keelson/adapters/telemetry";
import { podNetworkReadyReason, resources } from "@keelson/api";
import { fetchReport, followAvoidedNodes } from "@keelson/avoided-nodes";
import { writeAssets } from "@keelson/envtest/assets";
import { createScope, type Service } from "@keelson/process";
import { createProxyService, NftFilter, parseProxyConfig } from "@keelson/service-kube-proxy";
import { silentTelemetry } from "@keelson/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Environment, startEnvironment } from "../interop/envtest/environment.ts";
import { freePorts } from "../harness/free-ports.ts";
import { obstacle, Place } from "../fixtures/packets/place.ts";
import { eventually, temporaryDirectory } from "./local-cluster.ts";

const reason = obstacle(["ip", "nft", "conntrack", "nsenter"]);
const clock = createNodeClock();
const http = createNodeHttpClient();
const clusterIp = "10.0.0.9";
const newScope = () =>
  createScope("test", { clock, onFailure: (where, error) => expect.fail(`${where}: ${String(error)}`) });

describe.skipIf(reason !== undefined)(`unreachable nodes${reason === undefined ? "" : ` (${reason})`}`, () => {
  const folder = temporaryDirectory("unreachable");
  let environment: Environment;
  let n1: Place, n2: Place, n3: Place;
  let proxy: Service;
  let proxyAddress: string;
  let metrics = createMetrics();

  beforeAll(async () => {
    await writeAssets(folder, undefined);
    environment = await startEnvironment(folder);
    proxyAddress = `127.0.0.1:${(await freePorts(1))[0]}`;
    [n1, n2, n3] = [new Place("n1"), new Place("n2"), new Place("n3")];
    await createNode(1);
    await connect(n2, 2);
    await connect(n3, 3);
    n1.ip("route add 10.0.0.0/24 dev to2");
    const metadata = { namespace: "default", name: "web", labels: { "kubernetes.io/service-name": "web" } };
    const { client } = environment;
    await client.create(resources.services, { metadata, spec: { clusterIP: clusterIp, ports: [{ port: 80 }] } });
    const endpoints = [2, 3].map((index) => ({ addresses: [`10.99.${index}.2`], nodeName: `n${index}` }));
    await client.create(resources.endpointslices, { metadata, addressType: "IPv4", ports: [{ port: 80 }], endpoints });
    await startProxy();
    await eventually(
      "both nodes have answered",
      async () => readTextFile(join(folder, "peers.json")).match(/10\.99\.\d\.1/g)?.length === 2,
    );
  });

  afterAll(async () => {
    await proxy.stop();
    await environment.stop();
    for (const place of [n1, n2, n3]) place.remove();
    rmSync(folder, { recursive: true });
  });

  test("a node that drops new connections is avoided, also after a restart, until it answers again", async () => {
    const scope = newScope();
    const follower = followAvoidedNodes({ clock, http, scope, telemetry: silentTelemetry }, proxyAddress);
    await filter(n2, "ct state new drop");
    await untilVerdicts("n2 unreachable");
    await untilServedBy("n3");
    expect(follower.nodes.without([{ address: "172.30.2.2" }, { address: "172.30.3.2" }])).toEqual([
      { address: "172.30.3.2" },
    ]);
    expect(metrics.expose()).toContain("keelson_proxy_unreachable_nodes 1");
    await untilEvent("NodeUnreachable");

    await eventually("the verdict is saved", async () => readTextFile(join(folder, "peers.json")).includes("true"));
    await proxy.stop();
    await startProxy();
    expect(await verdicts()).toEqual(["n2 unreachable"]);
    expect(await servers()).toEqual(["n3"]);

    await filter(n2, "accept");
    await untilVerdicts();
    await untilServedBy("n2", "n3");
    await untilEvent("NodeReachable");
    await eventually("the follower has the news", async () => follower.nodes.isEmpty);
    await scope.stop();
  });

  test("a node whose firewall begins to drop every probe, but not its traffic, is named and stays in use", async () => {
    await filter(n3, "ip daddr 10.99.3.1 drop");
    await untilVerdicts("n3 unknown");
    expect(await servers()).toEqual(["n2", "n3"]);
    expect(metrics.expose()).toContain("keelson_proxy_node_losses_total 0");
    await filter(n3, "accept");
    await untilVerdicts();
  });

  test("so does one whose endpoint is closed to this node as well, as by a NetworkPolicy", async () => {
    await filter(n3, "meta l4proto icmp drop; tcp dport { 80, 10256 } drop");
    await untilVerdicts("n3 unknown");
    expect(metrics.expose()).toContain("keelson_proxy_unreachable_nodes 0");
    await filter(n3, "accept");
    await untilVerdicts();
  });

  test("if all nodes look lost, all stay in use", async () => {
    for (const place of [n2, n3]) await filter(place, "meta l4proto icmp reject; ct state new reject with tcp reset");
    await untilVerdicts("n2 unreachable", "n3 unreachable");
    const rules = async () => (await n1.programs.run("nft", ["list", "table", "ip", "keelson-proxy"])).stdout;
    await expect.poll(rules, { timeout: 30_000 }).toMatch(/^(?=.*10\.99\.2\.2)(?=.*10\.99\.3\.2)/s);
  });

  test("with the flag off, no node is avoided", async () => {
    await filter(n3, "accept");
    await proxy.stop();
    await startProxy("--avoid-unreachable-nodes=false");
    await sleep(2_500);
    expect(await verdicts()).toEqual([]);
  });

  test("the rules are back as soon as the kernel reports a flush, with no periodic check", async () => {
    await filter(n2, "accept");
    await proxy.stop();
    await startProxy("--iptables-sync-period=1h");
    const nft = async (command: string) => (await n1.programs.run("nft", command.split(" "))).stdout;
    const handle = async () => /# handle (\d+)/.exec(await nft("-a list table ip keelson-proxy"))?.[1];
    for (const change of ["flush ruleset", "flush table ip keelson-proxy", "flush ruleset"]) {
      const before = await handle();
      await nft(change);
      await eventually("a new table", async () => ![before, undefined].includes(await handle()));
      const after = await handle();
      await untilServedBy("n2", "n3");
      expect(await handle(), "its own write is no change").toBe(after);
    }
  });

  async function createNode(index: number): Promise<void> {
    const conditions = [
      { type: "Ready", status: "True" },
      { type: "NetworkUnavailable", status: "False", reason: podNetworkReadyReason },
    ];
    const daemonEndpoints = { kubeletEndpoint: { Port: 10_250 } };
    const status = { conditions, daemonEndpoints, addresses: [{ type: "InternalIP", address: `172.30.${index}.2` }] };
    const node = { metadata: { name: `n${index}` }, spec: { podCIDR: `10.99.${index}.0/24` }, status };
    expect(await environment.client.create(resources.nodes, node)).toMatchObject({ ok: true });
  }

  /** Links a machine to the first. It has the addresses of its pods' gateway and of one pod. */
  async function connect(place: Place, index: number): Promise<void> {
    n1.ip(`link add to${index} type veth peer name eth0 netns ${place.namespace}`);
    n1.ip(`address add 172.30.${index}.1/24 dev to${index}`);
    n1.ip(`link set to${index} up`);
    n1.ip(`route add 10.99.${index}.0/24 via 172.30.${index}.2`);
    for (const address of [`172.30.${index}.2/24`, `10.99.${index}.1/32`, `10.99.${index}.2/32`])
      place.ip(`address add ${address} dev eth0`);
    place.ip("link set eth0 up");
    place.ip(`route add default via 172.30.${index}.1`);
    await place.listen(`n${index}`, 80);
    await createNode(index);
  }

  async function startProxy(...flags: string[]): Promise<void> {
    const own = ["--kubeconfig=none", "--healthz-bind-address=", `--metrics-bind-address=${proxyAddress}`];
    const parsed = parseProxyConfig([...own, ...flags], {}, () => ({}));
    if (!parsed.ok) throw new Error(parsed.problems.join());
    metrics = createMetrics();
    const probe = async (address: string) => {
      const [host = "", port] = address.split(":");
      const answer = await n1.ask(host, Number(port));
      if (answer === "ECONNREFUSED") return "refused";
      return answer.includes(" saw ") ? ("accepted" as const) : ("silent" as const);
    };
    proxy = createProxyService(
      {
        clock,
        entropy: createNodeEntropy(),
        scope: newScope(),
        telemetry: { ...silentTelemetry, metrics },
        httpClient: http,
        httpServer: createNodeHttpServer(),
        api: environment.config,
        programs: n1.programs,
        forwarder: new NftFilter(n1.programs, parsed.config),
        hostname: "n1",
        probes: {
          icmpEcho: { open: () => n1.enter(() => createNodeIcmpEcho().open()) },
          netProbe: { probe },
          stateFile: { path: join(folder, "peers.json"), disk: createNodeDisk(), readFile: readTextFile },
        },
      },
      parsed.config,
    );
    await proxy.start();
    await eventually("the rules are written", async () => proxy.notReady?.().length === 0);
  }

  /** Replaces the rule for the packets that a machine receives. */
  async function filter(place: Place, rule: string): Promise<void> {
    const input = `flush ruleset\ntable ip test { chain in { type filter hook input priority 0; ${rule}; }; }\n`;
    expect(await place.programs.run("nft", ["-f", "-"], { input })).toMatchObject({ code: 0 });
  }

  async function verdicts(): Promise<readonly string[]> {
    const origin = http.origin(`http://${proxyAddress}`, undefined);
    const { nodes } = await fetchReport(origin).finally(() => origin.close());
    return nodes.map(({ name, verdict }) => `${name} ${verdict}`).sort();
  }

  /** The machines that answer 40 connections to the Service, or the errors that those end with. */
  async function servers(): Promise<readonly string[]> {
    const answers = await Promise.all(Array.from({ length: 40 }, () => n1.ask(clusterIp, 80)));
    return [...new Set(answers.map((answer) => answer.split(" ")[0] ?? ""))].sort();
  }

  const untilVerdicts = (...wanted: string[]) =>
    eventually(`the verdicts ${wanted.join()}`, async () => (await verdicts()).join() === wanted.join());
  const untilServedBy = (...wanted: string[]) =>
    eventually(`answers of ${wanted.join()}`, async () => (await servers()).join() === wanted.join());
  const untilEvent = (wanted: string) =>
    eventually(`the Event ${wanted}`, async () =>
      JSON.stringify(await environment.client.list(resources.events)).includes(`"reason":"${wanted}"`),
    );
});
