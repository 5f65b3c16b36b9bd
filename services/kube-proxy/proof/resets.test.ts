// Proves with real packets, in both address families, which connections are reset when a node is lost and when it
// returns. The test gives the verdicts, so it need not wait for them.
//
//   pod, outside ── near ── far        `near` runs the resetter. `far` is lost, and holds its pods' addresses itself.
import { createNodeClock, createNodeTcpChallenges } from "@keelson/adapters/node";
import type { ProbeAnswer } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { obstacle, Place } from "../../../test/fixtures/packets/place.ts";
import { ConnectionResetter } from "../src/reachability/connection-resetter.ts";
import { observeAfterMs } from "../src/reachability/limits.ts";

const reason = obstacle(["ip", "nft", "conntrack", "nsenter", "sysctl"]);
const patience = { timeout: 30_000 };
const nets = { pod: 1, outside: 2, far: 3, farPods: 4, services: 5 };
const families = [
  { ip: "ip", length: 24, address: (net: number, host: number) => `10.98.${net}.${host}` },
  { ip: "ip6", length: 64, address: (net: number, host: number) => `fd98:${net}::${host}` },
];
const inBothFamilies = (...names: string[]) => names.flatMap((name) => [`${name} ip`, `${name} ip6`]).sort();

describe.skipIf(reason !== undefined)(`resets${reason === undefined ? "" : ` (${reason})`}`, () => {
  const clock = createNodeClock();
  const scope = createScope("test", { clock, onFailure: (where, error) => expect.fail(`${where}: ${String(error)}`) });
  const silences = new Map<string, number>();
  const problems: unknown[] = [];
  /** Undefined while the resetter's own connections would disturb the counts of the others. */
  let acceptedProbes: number | undefined;
  let near: Place, pod: Place, outside: Place, far: Place;

  beforeAll(async () => {
    [near, pod, outside, far] = [new Place("near"), new Place("pod"), new Place("outside"), new Place("far")];
    await buildNetwork();
    await Promise.all([far.hold(80), far.hold(22), pod.hold(80), outside.hold(80), near.connections()]);
    for (const { ip, address } of families)
      for (const [name, from, host, port] of [
        ["Service", pod, address(nets.services, 1), 80],
        ["sending", pod, address(nets.services, 1), 80],
        ["pod address", pod, address(nets.farPods, 2), 80],
        ["Service on the host", pod, address(nets.services, 2), 80],
        ["masqueraded", outside, address(nets.services, 1), 80],
        ["ingress", near, address(nets.farPods, 2), 80],
        ["ingress to the host", near, address(nets.far, 2), 80],
        ["lost client", far, address(nets.pod, 2), 80],
        ["still heard", pod, address(nets.farPods, 3), 80],
        ["SSH", near, address(nets.far, 2), 22],
        ["unrelated", pod, address(nets.outside, 2), 80],
      ] as const)
        await from.open(`${name} ${ip}`, host, port);
    startResetter();
  });

  afterAll(async () => {
    await scope.stop();
    for (const place of [near, pod, outside, far]) place.remove();
  });

  test("a short silence cuts nothing, and leaves no rules", async () => {
    const before = await pod.connections();
    expect(await far.connections()).toHaveLength(20);
    silences.set("far", 7_600);
    await expect.poll(async () => [await hasTable(), ...problems], patience).toEqual([true]);
    silences.set("far", 0);
    await expect.poll(hasTable, patience).toBe(false);
    expect(await pod.connections()).toEqual(before);
  });

  test("a long one resets the sockets that send or wait, and spares all others", async () => {
    const spared = families.map(({ ip, address }) => `${ip} daddr ${address(nets.farPods, 3)} accept;`).join(" ");
    await nft(
      far,
      `table inet cut { chain in { type filter hook prerouting priority raw; ${spared} meta l4proto tcp drop; }; }`,
    );
    silences.set("far", observeAfterMs);
    await expect.poll(hasTable, patience).toBe(true);
    await stayHeard();
    for (const name of inBothFamilies("sending")) void pod.send(name);
    silences.set("far", 8_000);
    await untilOpen(pod, "still heard", "unrelated");
    await untilOpen(outside, "unrelated");
    await untilOpen(near, "SSH");
  });

  test("when the node returns, its own sockets of those connections are reset", async () => {
    expect(await far.connections()).toHaveLength(20);
    // The entries of reset connections last for ten seconds. Those of IPv4 have expired here, and those of IPv6 have not.
    await near.programs.run("conntrack", ["-D", "-f", "ipv4", "-p", "tcp", "--state", "CLOSE"]);
    await nft(far, "delete table inet cut");
    silences.set("far", 0);
    await untilOpen(far, "still heard", "SSH");
    await stayHeard();
    expect(problems).toEqual([]);
  });

  test("if only the pod range is silent, an idle connection to a host-network pod stays", async () => {
    for (const { ip, address } of families) {
      await outside.open(`host ${ip}`, address(nets.services, 2), 80);
      await outside.open(`pod ${ip}`, address(nets.services, 1), 80);
    }
    const dropped = families.map(({ ip, address }) => `${ip} daddr ${address(nets.farPods, 2)} drop;`).join(" ");
    await nft(far, `table inet cut { chain in { type filter hook prerouting priority raw; ${dropped} }; }`);
    acceptedProbes = 0;
    silences.set("far", observeAfterMs);
    await expect.poll(() => acceptedProbes, patience).toBeGreaterThanOrEqual(4);
    silences.set("far", 8_000);
    await untilOpen(outside, "host", "unrelated");
    const { stdout } = await near.programs.run("nft", ["list", "set", "inet", "keelson-resets", "lost-ip"]);
    expect(stdout).not.toContain(`${families[0]?.address(nets.far, 2)} . 80`);
    for (const name of inBothFamilies("host")) expect(await outside.send(name)).toBe(name);
  });

  async function probe(address: string): Promise<ProbeAnswer> {
    if (acceptedProbes === undefined) return "silent";
    const path = `/dev/tcp/${address.replace(/^\[?(.*?)\]?:(\d+)$/, "$1/$2")}`;
    if ((await near.programs.run("timeout", ["1", "bash", "-c", `: <>${path}`])).code !== 0) return "silent";
    acceptedProbes++;
    return "accepted";
  }

  const hasTable = async () => (await near.programs.run("nft", ["list", "tables"])).stdout.includes("keelson-resets");

  async function stayHeard(): Promise<void> {
    for (const name of inBothFamilies("still heard")) expect(await pod.send(name)).toBe(name);
  }

  async function untilOpen(place: Place, ...names: string[]): Promise<void> {
    await expect.poll(() => stayHeard().then(() => place.connections()), patience).toEqual(inBothFamilies(...names));
  }

  function startResetter(): void {
    const addresses = families.map(({ address }) => address(nets.far, 2));
    const podCidrs = families.map(({ address, length }) => `${address(nets.farPods, 0)}/${length}`);
    const log = (_level: string, message: string, fields?: object) =>
      message.startsWith("cannot") && problems.push(fields);
    const resetter = new ConnectionResetter({
      clock,
      telemetry: { ...silentTelemetry, logger: { ...silentTelemetry.logger, log } },
      programs: near.programs,
      tcpChallenges: { send: (challenges) => near.enter(() => createNodeTcpChallenges().send(challenges)) },
      netProbe: { probe },
      healthPort: undefined,
      placesOf: () => ({ podCidrs, addresses, endpoints: addresses.map((address) => ({ address, port: 80 })) }),
      resetAfterMs: 8_000,
    });
    scope.run("rounds", async () => {
      for (; !scope.stopped; await scope.sleep(20)) resetter.update(silences, scope);
    });
  }

  async function buildNetwork(): Promise<void> {
    const settings = ["net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1", "net.ipv6.conf.default.accept_dad=0"];
    for (const place of [near, pod, outside, far]) await place.programs.run("sysctl", ["-w", ...settings]);
    for (const [place, net] of [
      [pod, nets.pod],
      [outside, nets.outside],
      [far, nets.far],
    ] as const) {
      near.ip(`link add to${net} up type veth peer name eth0 netns ${place.namespace}`);
      place.ip("link set eth0 up");
      for (const { address, length } of families) {
        near.ip(`address add ${address(net, 1)}/${length} dev to${net}`);
        place.ip(`address add ${address(net, 2)}/${length} dev eth0`);
        place.ip(`route add default via ${address(net, 1)}`);
      }
    }
    for (const { ip, address, length } of families) {
      for (const host of [2, 3]) far.ip(`address add ${address(nets.farPods, host)} dev eth0 nodad`);
      far.ip(`route add ${address(nets.pod, 2)} via ${address(nets.far, 1)} src ${address(nets.farPods, 2)}`);
      near.ip(`route add ${address(nets.farPods, 0)}/${length} via ${address(nets.far, 2)}`);
      await nft(
        near,
        `table ${ip} services {
          chain in {
            type nat hook prerouting priority -100
            ${ip} daddr ${address(nets.services, 1)} dnat to ${address(nets.farPods, 2)}
            ${ip} daddr ${address(nets.services, 2)} dnat to ${address(nets.far, 2)}
          }
          chain out { type nat hook postrouting priority 100; iifname to${nets.outside} masquerade fully-random; }
        }`,
      );
    }
    // As under a NetworkPolicy or behind a firewall, a segment passes only if conntrack knows it or it begins a connection.
    const stateful = "ct state established,related accept; tcp flags != syn drop;";
    for (const [place, hook] of [
      [near, "forward"],
      [far, "input"],
      [outside, "input"],
    ] as const)
      await nft(place, `table inet firewall { chain guard { type filter hook ${hook} priority 0; ${stateful} }; }`);
  }
});

async function nft(place: Place, input: string): Promise<void> {
  expect((await place.programs.run("nft", ["-f", "-"], { input: `${input}\n` })).stderr).toBe("");
}
