// Proves with real packets that the kernel alone ends a fenced pod's traffic, and that only a witness with its rule renews a
// lease. The node and its witness are network namespaces, and the test takes the steps of their programs one at a time.
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeFileTree, createNodeIcmpEcho } from "@keelson/adapters/node";
import { fenceLeaseMs } from "@keelson/api";
import type { Ticket } from "@keelson/netrules";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { NftKernel } from "../../services/kubelet/src/fence/nft-kernel.ts";
import { nftWitness } from "../../services/pod-network/src/fence/nft-witness.ts";
import type { WitnessKernel } from "../../services/pod-network/src/fence/witness.ts";
import { obstacle, Place } from "../fixtures/packets/place.ts";

const witnesses = [{ name: "witness", address: "172.30.0.2" }];
const fencedIps = ["10.99.1.2", "fd00:99:1::2"] as const;
const witnessIps = ["172.30.0.2", "fd00:30::2"] as const;
const open = Array.from({ length: 4 }, () => true);
const closed = open.map(() => false);

describe.skipIf(obstacle(["nft"]) !== undefined)("the kernel's fence", { timeout: 60_000 }, () => {
  let node: Place, witness: Place, fenced: Place, plain: Place;
  let kernel: NftKernel;
  let stamping: WitnessKernel;
  let nextTicket = 1;

  beforeAll(async () => {
    node = new Place("node");
    witness = new Place("witness");
    fenced = new Place("fenced");
    plain = new Place("plain");
    await connect(node, witness, { name: "eth1", networks: ["172.30.0.", "fd00:30::"] });
    await connect(node, fenced, { name: "veth1", networks: ["10.99.1.", "fd00:99:1::"] });
    await connect(node, plain, { name: "veth2", networks: ["10.99.2.", "fd00:99:2::"] });
    await node.programs.run("sysctl", ["-w", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1"]);
    await Promise.all([witness.listen("witness", 80), fenced.listen("fenced", 80)]);
    kernel = new NftKernel({
      programs: node.programs,
      files: createNodeFileTree(),
      // Its time is far from the kernel's, as under libfaketime.
      clock: createVirtualClock(() => Promise.resolve()),
      icmpEcho: { open: () => node.enter(() => createNodeIcmpEcho().open()) },
      logger: silentTelemetry.logger,
      nodeName: "node",
    });
    stamping = nftWitness(witness.programs);
    await vi.waitUntil(async () => (await ways()).every(Boolean), { timeout: 30_000 });
  }, 60_000);

  afterAll(async () => {
    await kernel.enforce(undefined);
    for (const place of [node, witness, fenced, plain]) place.remove();
  });

  test("only a witness that has a rule for the node stamps its request, and remembers that", async () => {
    const ticket = await kernel.startTicket(nextTicket++);
    expect(await stampsFor(ticket)).toEqual([]);
    await stamping.write({ witness: "witness", nodes: ["node", "idle"], fenced: [] });
    // A new table may replace one that has just stamped.
    expect(await stamping.recentlyStamped(["idle"])).toEqual(["idle"]);
    await expect.poll(() => stamping.recentlyStamped(["node", "idle"]), { timeout: 20_000 }).toEqual([]);
    expect(await stampsFor(ticket)).toEqual(["witness"]);
    await stamping.write({ witness: "witness", nodes: ["idle"], fenced: [] });
    expect(await stamping.recentlyStamped(["node", "idle"])).toEqual(["node"]);
    expect(await stampsFor(ticket)).toEqual([]);
  });

  test("a stamp counts only for the ticket that was asked for", async () => {
    await stamping.write({ witness: "witness", nodes: ["node"], fenced: [] });
    const ticket = await kernel.startTicket(nextTicket++);
    expect(await stampsFor(ticket, { ...ticket, id: nextTicket++ })).toEqual([]);
  });

  test("traffic ends with the ticket, also on an open connection, and a late answer does not revive it", async () => {
    await witness.hold(81);
    await fenced.open("kept", witnessIps[0], 81);
    const ticket = await grant();
    expect(await ways()).toEqual(open);
    await sleep(fenceLeaseMs);
    expect(await ways()).toEqual(closed);
    await kernel.enforce({ addresses: fencedIps, ticket });
    expect(await ways()).toEqual(closed);
    expect(await node.tryToAsk(fencedIps[0], 80)).toBe("silence");
    expect(await plain.ask(witnessIps[0], 80)).toMatch(/^witness saw/);
    expect(await fenced.send("kept")).toBe("silence");
  });

  test("it also ends by the wall clock, as after a suspension", async () => {
    await grant({ untilWallMs: Date.now() });
    expect(await ways()).toEqual(closed);
  });

  test("other nodes drop a fenced pod that its own node lets through", async () => {
    await kernel.enforce(undefined);
    await stamping.write({ witness: "witness", nodes: [], fenced: fencedIps });
    expect(await ways()).toEqual(closed);
    await stamping.write(undefined);
    expect(await ways()).toEqual(open);
  });

  test("packets that wait for ARP are discarded", async () => {
    const neighbours = async () => (await node.programs.run("ip", ["neighbour", "show", "nud", "incomplete"])).stdout;
    await fenced.tryToAsk("172.30.0.9", 80, "UDP");
    expect(await neighbours()).toContain("172.30.0.9");
    await kernel.discardQueued();
    expect(await neighbours()).toBe("");
  });

  /** Its wall-clock time is far away unless it is given, so that the timeout is what ends it. */
  async function grant({ untilWallMs } = { untilWallMs: Date.now() + 60_000 }): Promise<Ticket> {
    const started = await kernel.startTicket(nextTicket++);
    expect(Math.abs(started.untilWallMs - Date.now())).toBeLessThan(60_000);
    const ticket = { ...started, untilWallMs };
    await kernel.enforce({ addresses: fencedIps, ticket });
    return ticket;
  }

  async function stampsFor(asked: Ticket, taken = asked): Promise<readonly string[]> {
    kernel.ask(witnesses, asked);
    await sleep(200);
    return kernel.takeStamps(witnesses, taken);
  }

  /** Whether the fenced pod can connect, and can be connected to, in each family. */
  async function ways(): Promise<readonly boolean[]> {
    const answers = [
      ...witnessIps.map((ip) => fenced.tryToAsk(ip, 80)),
      ...fencedIps.map((ip) => witness.tryToAsk(ip, 80)),
    ];
    return (await Promise.all(answers)).map((answer) => answer.includes("saw"));
  }
});

/** The router gets the first address of each network, and the other place the second. */
async function connect(
  router: Place,
  other: Place,
  link: { readonly name: string; readonly networks: readonly string[] },
): Promise<void> {
  for (const place of [router, other]) await place.programs.run("sysctl", ["-w", "net.ipv6.conf.default.accept_dad=0"]);
  router.ip(`link add ${link.name} up type veth peer name eth0 netns ${other.namespace}`);
  other.ip("link set eth0 up");
  for (const network of link.networks) {
    const length = network.includes(":") ? 64 : 24;
    router.ip(`address add ${network}1/${length} dev ${link.name}`);
    other.ip(`address add ${network}2/${length} dev eth0`);
    other.ip(`route add default via ${network}1`);
  }
}
