// Proves with unmodified clients and Patroni, under a default-deny NetworkPolicy, that connections to a lost machine end,
// and that lesser faults do no harm. The node `near` has the clients, DNS and the ingress, and `far` is lost. `other` has
// the resets turned off, for comparison. KEELSON_POWER_CUTS and KEELSON_BLIPS set the numbers of those faults.
// With KEELSON_AWAIT_TCP=1, the last test waits until TCP itself frees the client on `other`.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { resources } from "@keelson/api";
import type { Report } from "@keelson/reachability";
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test, vi } from "vitest";
import { obstacle, type Place } from "../../fixtures/packets/place.ts";
import { accepted, BareCluster, type BareNode, type Host, type Running, shell } from "./lost-machine/bare-cluster.ts";
import { startPatroni, startPostgres } from "./lost-machine/databases.ts";

const powerCuts = Number(process.env["KEELSON_POWER_CUTS"] ?? 10);
const blips = Number(process.env["KEELSON_BLIPS"] ?? 20);
const tcpPatience = { timeout: 1_200_000, interval: 1_000 };
const reason = obstacle(["nft", "conntrack", "busybox", "curl", "go", "patroni", "pg_lsclusters"]);
const patience = { timeout: 90_000, interval: 500 };
const serverIp = "10.0.0.80";
const primaryIp = "10.0.0.81";
const curl = "curl --silent --show-error --noproxy '*' --max-time 5";
const node = `"${process.execPath}"`;
const program = (name: string): string => `"${join(import.meta.dirname, "lost-machine", name)}"`;
const named = (name: string) => ({ namespace: "default", name });
const say = (line: string): void => void process.stderr.write(`${line}\n`);

describe.skipIf(reason !== undefined)("a lost machine", { timeout: 1_500_000 }, () => {
  let cluster: BareCluster;
  let near: BareNode, other: BareNode, far: BareNode;
  let nearClient: Host, otherClient: Host, victim: Host;
  let firstPrimary: Host, standbys: readonly Host[];

  beforeAll(async () => {
    cluster = new BareCluster();
    await cluster.start();
    await deploy();
  }, 600_000);
  afterAll(() => cluster.stop());

  test("a pod stays in use behind a firewall that drops ICMP and the proxy's port", async () => {
    await filter(far.place, "meta l4proto icmp drop; tcp dport 10256 drop");
    await expect.poll(() => verdictOn(other), patience).not.toBe("reachable");
    expect(await verdictOn(other)).toBe("unknown");
    expect(await answersTo(otherClient)).toEqual(["healthy", "victim"]);
  });

  test("a headless Service keeps a member that only the DNS server cannot reach", async () => {
    await untilReachable();
    await filter(far.place, `ip saddr { ${near.address}, ${nearClient.address} } drop`);
    await expect.poll(() => verdictOn(near), patience).toBe("unreachable");
    await sleep(2_000);
    expect(await headlessMembers()).toBe(2);
    expect(await answersTo(otherClient)).toEqual(["healthy", "victim"]);
  });

  test.for(Array.from({ length: powerCuts }, (_, i) => i + 1))(
    "power cut %i frees every client within 15 s",
    async () => {
      const clients = await connectClients({ ingress: `./client http://${near.address} waiting` });
      const cutMs = pullCable();
      const waiting = () => clients.filter(({ endedMs }) => endedMs() === undefined).map(({ name }) => name);
      await expect.poll(waiting, { timeout: 30_000 }).toEqual([]);
      const seconds = clients.map(({ endedMs }) => ((endedMs() ?? 0) - cutMs) / 1_000);
      say(clients.map(({ name }, i) => `${name} ${seconds[i]?.toFixed(1)} s`).join(", "));
      expect(seconds.filter((one) => one < 5 || one > 15)).toEqual([]);
      expect(clients.find(({ name }) => name === "ingress")?.output()).toBe("victim\nhealthy\n");
      expect(await headlessMembers()).toBe(1);
    },
  );

  test("blips of 3 s and 5 s, and a pod that drains, cut no connection", async () => {
    const clients = await connectClients();
    for (const seconds of [...Array.from({ length: blips }, () => 3), 5])
      await shell(cluster.router, `ip link set far down; sleep ${seconds}; ip link set far up; sleep 3`);
    accepted(await cluster.client.delete(resources.pods, "default/victim"));
    await untilServed(nearClient, "healthy");
    await sleep(10_000);
    const ended = clients.filter(({ endedMs }) => endedMs() !== undefined);
    expect(ended.map(({ name, output }) => `${name}: ${output().slice(-300)}`)).toEqual([]);
  });

  test("Patroni loses its primary: a pooled client writes again, and no committed row is lost", async () => {
    const query = (sql: string) =>
      shell(nearClient.place, `PGCONNECT_TIMEOUT=5 psql -At -h ${primaryIp} -U postgres`, sql);
    const primary = startPatroni(cluster, firstPrimary);
    const instances = [primary];
    onTestFailed(() => say(instances.map(({ output }) => output().slice(-2_000)).join("\n")));
    await expect.poll(() => query("SELECT 1"), patience).toBe("1\n");
    instances.push(...standbys.map((pod) => startPatroni(cluster, pod)));
    await expect
      .poll(() => query("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"), patience)
      .toBe("2\n");
    const synchronous = async () => JSON.stringify(await cluster.client.get(resources.configmaps, "default/db-sync"));
    await expect.poll(synchronous, patience).toContain('"sync_standby":"db-');
    await query("CREATE TABLE rows (key text)");
    await untilReachable();
    const write = ({ name, place }: Host) =>
      cluster.run(place, `/usr/bin/python3 ${program("writer.py")} ${name} ${primaryIp}`);
    const withResets = write(nearClient);
    const withoutResets = write(otherClient);
    const commitsOf = ({ output }: Running) => [...output().matchAll(/^committed (\S+) (\S+)\n/gm)];
    const primariesSeenBy = (writer: Running) => new Set(commitsOf(writer).map(([, , server]) => server)).size;
    for (const writer of [withResets, withoutResets])
      await expect.poll(() => commitsOf(writer).length, patience).toBeGreaterThan(20);

    const cutMs = pullCable();
    await primary.kill();
    await expect.poll(() => primariesSeenBy(withResets), patience).toBe(2);
    say(`the pooled client writes again after ${Math.round((performance.now() - cutMs) / 1_000)} s`);
    await sleep(10_000);
    expect(primariesSeenBy(withoutResets), "without resets, the client still waits").toBe(1);
    if (process.env["KEELSON_AWAIT_TCP"] === "1") {
      await withResets.kill();
      await expect.poll(() => primariesSeenBy(withoutResets), tcpPatience).toBe(2);
      say(`without resets, after ${Math.round((performance.now() - cutMs) / 1_000)} s`);
    }
    const committed = [withResets, withoutResets].flatMap(commitsOf).map(([, key]) => key);
    expect((await query("SELECT key FROM rows")).split("\n")).toEqual(expect.arrayContaining(committed));
  });

  async function deploy(): Promise<void> {
    const build = cluster.run(cluster.router, `CGO_ENABLED=0 go build -o client ${program("client.go")}`, process.env);
    near = await cluster.addNode("near");
    other = await cluster.addNode("other", "--reset-connections-after=0");
    far = await cluster.addNode("far");
    nearClient = await cluster.addPod(near, "near-client");
    otherClient = await cluster.addPod(other, "other-client");
    victim = await cluster.addPod(far, "victim", { app: "server", serves: "yes" });
    const healthy = await cluster.addPod(other, "healthy", { app: "server", serves: "yes" });
    const ofPatroni = { app: "db", "cluster-name": "db" };
    firstPrimary = await cluster.addPod(far, "db-0", ofPatroni);
    standbys = [await cluster.addPod(near, "db-1", ofPatroni), await cluster.addPod(other, "db-2", ofPatroni)];
    const peers = [{ podSelector: {} }, { ipBlock: { cidr: `${near.address}/32` } }];
    await cluster.enforce({
      metadata: named("closed"),
      spec: { podSelector: {}, ingress: [{ from: peers }], egress: [{ to: peers }] },
    });

    const ports = [5432, 8080, 8081].map((port) => ({ name: `port-${port}`, port }));
    const expose = (name: string, clusterIP: string, selector: Record<string, string>) =>
      cluster.create(resources.services, { metadata: named(name), spec: { clusterIP, selector, ports } });
    await expose("server", serverIp, { serves: "yes" });
    await expose("headless", "None", { app: "server" });
    await expose("primary", primaryIp, { app: "db", role: "master" });
    const defaultBackend = { service: { name: "server", port: { number: 8080 } } };
    await cluster.create(resources.ingresses, {
      metadata: named("server"),
      spec: { ingressClassName: "keelson", defaultBackend },
    });

    const flags = `--listen-address=${near.address} --node-proxy-address=127.0.0.1:10249`;
    cluster.startService(near.place, "dns", `${flags} --forward=none`);
    cluster.startService(near.place, "ingress", flags);
    for (const { name, place } of [victim, healthy]) cluster.run(place, `${node} ${program("server.ts")} ${name}`);
    const postgres = startPostgres(cluster, victim);
    await vi.waitFor(() => expect(postgres.output()).toContain("ready to accept connections"), patience);
    for (const client of [nearClient, otherClient]) await untilServed(client, "healthy", "victim");
    await vi.waitFor(headlessMembers, patience);
    await vi.waitFor(() => shell(nearClient.place, `${curl} --fail ${near.address}`), patience);
    await vi.waitUntil(build.endedMs, 300_000);
  }

  /**
   * Connects the clients while the victim is the only endpoint, and then adds the healthy pod. Each prints `victim` once
   * it is connected, and exits at its first error or other answer.
   */
  async function connectClients(more: Readonly<Record<string, string>> = {}) {
    const psql = `psql -At -h ${serverIp} -U postgres`;
    const commands: Record<string, string> = {
      ...more,
      "libpq sending": `echo "SELECT 'victim' \\watch 0.2" | ${psql}`,
      "libpq waiting": `${psql} -c "SELECT 'victim'" -c "SELECT pg_sleep(3600)"`,
      "pod address": `${node} ${program("client.ts")} http://${victim.address}:8080 waiting`,
    };
    for (const mode of ["sending", "waiting"]) {
      commands[`Go ${mode}`] = `./client http://${serverIp}:8080 ${mode}`;
      commands[`Node ${mode}`] = `${node} ${program("client.ts")} http://${serverIp}:8080 ${mode}`;
      commands[`gRPC ${mode}`] = `/usr/bin/python3 ${program("client.py")} ${serverIp}:8081 ${mode}`;
    }
    const labelHealthy = (serves: string) =>
      cluster.client.patch(resources.pods, "default/healthy", { metadata: { labels: { serves } } }, { type: "merge" });
    await untilReachable();
    accepted(await labelHealthy("no"));
    await untilServed(nearClient, "victim");
    const clients = Object.entries(commands).map(([name, command]) => ({
      name,
      ...cluster.run(nearClient.place, command),
    }));
    onTestFinished(async () => void (await Promise.all(clients.map(({ kill }) => kill()))));
    for (const { output } of clients) await expect.poll(output, patience).toMatch(/^victim$/m);
    accepted(await labelHealthy("yes"));
    await untilServed(nearClient, "healthy", "victim");
    return clients;
  }

  /** To the others this is a power cut. It lasts until the test ends. Returns the time. */
  function pullCable(): number {
    onTestFinished(() => cluster.router.ip("link set far up"));
    cluster.router.ip("link set far down");
    return performance.now();
  }

  async function untilReachable(): Promise<void> {
    await expect.poll(() => verdictOn(near), patience).toBe("reachable");
  }

  async function headlessMembers(): Promise<number | undefined> {
    const lookup = `busybox nslookup -type=a headless.default.svc.cluster.local. ${near.address}`;
    return (await shell(otherClient.place, lookup)).match(/^Name:/gm)?.length;
  }
});

/** Applies rules to the packets that arrive, until the test ends. */
async function filter(place: Place, rules: string): Promise<void> {
  await shell(place, "nft -f -", `table ip wall { chain in { type filter hook prerouting priority 0; ${rules}; }; }\n`);
  onTestFinished(async () => void (await shell(place, "nft delete table ip wall")));
}

/** The servers that answer 20 new connections to the Service. */
async function answersTo({ place }: Host): Promise<readonly string[]> {
  const answers = await shell(place, `${curl} --fail-early -H 'Connection: close' -w ' ' '${serverIp}:8080/[1-20]'`);
  return [...new Set(answers.trim().split(" "))].sort();
}

async function untilServed(client: Host, ...servers: string[]): Promise<void> {
  await vi.waitFor(async () => expect(await answersTo(client)).toEqual(servers), patience);
}

/** What that node's proxy says about `far`. */
async function verdictOn({ place }: BareNode): Promise<string> {
  const { nodes } = JSON.parse(await shell(place, `${curl} 127.0.0.1:10249/reachability`)) as Report;
  return nodes.find(({ name }) => name === "far")?.verdict ?? "reachable";
}
