// Proves with a packet capture on their router that two nodes exchange pod traffic of both families only encrypted: while it
// is switched on and off, and when the link is lost. The nodes are network namespaces with the real service. They use
// wireguard-go, so that any kernel will do; test/interop/vm has the scenario for the kernel's WireGuard.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeClock, createNodeDisk, createNodeEntropy } from "@keelson/adapters";
import { type Node, resources } from "@keelson/api";
import { createMemoryApi } from "@keelson/memory-api";
import type { Programs } from "@keelson/ports";
import { createScope, type Service } from "@keelson/process";
import { createPodNetworkService } from "@keelson/service-pod-network";
import { silentTelemetry } from "@keelson/sim";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { endProcess } from "../../harness/end-process.ts";
import { capture } from "../../fixtures/packets/capture.ts";
import { addPod, cniFolder } from "../../fixtures/packets/cni.ts";
import { obstacle, Place } from "../../fixtures/packets/place.ts";
import { eventually } from "../local-cluster.ts";

const reason = obstacle(["ip", "nft", "nsenter", "unshare", "tcpdump", "wg", "wireguard-go", `${cniFolder}/ptp`]);
const clock = createNodeClock();
const link = "keelson-wg";

type Machine = {
  readonly name: string;
  readonly place: Place;
  readonly programs: Programs;
  readonly pod: Place;
  /** Of its pod, the first in each of its CIDRs. */
  readonly podAddresses: readonly string[];
  lacksWireGuard: boolean;
  service?: Service;
};

describe.skipIf(reason !== undefined)(
  `WireGuard${reason === undefined ? "" : ` (${reason})`}`,
  { timeout: 120_000 },
  () => {
    const folder = mkdtempSync(join(tmpdir(), "keelson-wireguard-"));
    const api = createMemoryApi(clock);
    const tunnels: ChildProcess[] = [];
    let router: Place;
    let n1: Machine, n2: Machine;

    beforeAll(async () => {
      router = new Place("router");
      await router.programs.run("sysctl", ["-w", "net.ipv4.ip_forward=1"]);
      [n1, n2] = [await machine(1), await machine(2)];
      for (const one of [n1, n2]) {
        await restart(one, undefined);
        await ready(one);
        await addPod(one.place, one.pod, join(folder, one.name, "10-keelson.conflist"));
        await one.pod.listen(`secret-of-${one.name}`, 80);
      }
    }, 120_000);

    afterAll(async () => {
      for (const one of [n1, n2]) await one.service?.stop();
      await Promise.all(tunnels.map((tunnel) => endProcess(tunnel, "SIGTERM", 5_000)));
      for (const one of [router, n1.place, n1.pod, n2.place, n2.pod]) one.remove();
      rmSync(folder, { recursive: true });
    });

    it("is off at first, and the router reads what pods say", async () => {
      expect(await onRouter(connected)).toContain("secret-of-n2");
    });

    it("sends nothing from a node that is to encrypt and cannot", async () => {
      n1.lacksWireGuard = true;
      await restart(n1, "wireguard");
      await eventually("the reason", () =>
        Promise.resolve(n1.service?.notReady?.().join().includes("Unknown device type")),
      );
      await eventually(
        "the packet filter",
        async () =>
          (await run(n1, "nft list tables")).includes("ip6") &&
          (await run(n1, "nft list ruleset")).split("clear-text-out").length === 3,
      );
      expect(await onRouter(() => cutOff(n1, n2))).not.toMatch(readable);
      await cutOff(n2, n1);
    });

    it("cuts two nodes off from each other while only one encrypts", async () => {
      n1.lacksWireGuard = false;
      await ready(n1);
      await eventually("n2 to see the key", async () =>
        (await run(n2, "ip route")).includes("unreachable 10.99.1.0/24"),
      );
      expect(await onRouter(() => Promise.all([cutOff(n1, n2), cutOff(n2, n1)]))).not.toMatch(readable);
    });

    it("connects running pods by their own addresses, and the node to them, with nothing to read", async () => {
      await restart(n2, "wireguard");
      const packets = await onRouter(async () => {
        await connected();
        expect(await n1.place.ask("10.99.2.2", 80)).toBe("secret-of-n2 saw 10.99.1.0");
      });
      expect(packets).toContain(".51821: UDP");
      expect(packets).not.toMatch(readable);
      await ready(n2);
      expect(readFileSync(join(folder, "n2", "10-keelson.conflist"), "utf8")).toContain('"mtu": 1440');
    });

    it("accepts no clear text for a pod", async () => {
      router.ip("route add 10.99.2.0/24 via 172.30.2.2");
      expect(await router.tryToAsk("10.99.2.2", 80, "UDP")).toBe("silence");
      expect(await run(n2, "nft list chain ip keelson-pods clear-text-in")).toMatch(
        /daddr @pods counter packets [1-9]/,
      );
      router.ip("route delete 10.99.2.0/24");
    });

    it("keeps its key through a restart, leaks nothing without its link, and comes back with a new key", async () => {
      const before = await run(n1, `wg show ${link} public-key`);
      await restart(n1, "wireguard");
      await ready(n1);
      expect(await run(n1, `wg show ${link} public-key`)).toBe(before);
      await n1.service?.stop();
      n1.place.ip(`link delete ${link}`);
      expect(await onRouter(() => cutOff(n1, n2))).not.toMatch(readable);
      await restart(n1, "wireguard");
      await connected();
      expect(await run(n2, `wg show ${link} peers`)).toBe(await run(n1, `wg show ${link} public-key`));
      expect(await run(n2, `wg show ${link} peers`)).not.toBe(before);
    });

    it("forgets a node that is deleted", async () => {
      const publicKey = `${"b".repeat(42)}A=`;
      const node = nodeOf(3);
      await api.create(resources.nodes, {
        ...node,
        metadata: { name: "n3", annotations: { "keelson.dev/wireguard-public-key": publicKey } },
      });
      await eventually("the peer", async () => (await run(n1, `wg show ${link} peers`)).includes(publicKey));
      await api.delete(resources.nodes, "n3");
      await eventually("no peer", async () => !(await run(n1, `wg show ${link} peers`)).includes(publicKey));
      expect(await run(n1, `wg show ${link} peers`)).toBe(await run(n2, `wg show ${link} public-key`));
    });

    it("leaves nothing when it is switched off", async () => {
      for (const one of [n1, n2]) await restart(one, undefined);
      await connected();
      for (const one of [n1, n2]) await ready(one);
      expect(await run(n1, "ip link")).not.toContain(link);
      expect(await run(n1, "nft list ruleset")).not.toContain("clear-text");
    });

    /** What pods say, and their addresses. */
    const readable = /secret-of|10\.99\.|fd99:/;

    function onRouter(traffic: () => Promise<unknown>): Promise<string> {
      return capture("any", traffic, ["nsenter", `--net=${router.path}`, "--"]);
    }

    async function connected(): Promise<void> {
      for (const [family, address] of n2.podAddresses.entries())
        await eventually(
          `an answer from ${address}`,
          async () => (await n1.pod.tryToAsk(address, 80)) === `secret-of-n2 saw ${n1.podAddresses[family]}`,
        );
    }

    async function cutOff(from: Machine, to: Machine): Promise<void> {
      for (const address of to.podAddresses)
        for (const protocol of ["TCP", "UDP"] as const)
          expect(await from.pod.tryToAsk(address, 80, protocol)).not.toContain("secret");
    }

    async function ready({ name, service }: Machine): Promise<void> {
      await eventually(`${name} to be ready`, () => Promise.resolve(service?.notReady?.().length === 0));
    }

    async function run({ programs }: Machine, line: string): Promise<string> {
      const [command = "", ...args] = line.split(" ");
      return (await programs.run(command, args)).stdout;
    }

    function nodeOf(index: number): Node {
      const podCIDRs = [`10.99.${index}.0/24`, `fd99:0:0:${index}::/64`];
      const addresses = [{ type: "InternalIP", address: `172.30.${index}.2` }];
      return { metadata: { name: `n${index}` }, spec: { podCIDR: podCIDRs[0], podCIDRs }, status: { addresses } };
    }

    /** In a subnet of its own. */
    async function machine(index: number): Promise<Machine> {
      const name = `n${index}`;
      const place = new Place(name);
      place.ip(`link add eth0 type veth peer name ${name} netns ${router.namespace}`);
      router.ip(`address add 172.30.${index}.1/24 dev ${name}`);
      router.ip(`link set ${name} up`);
      place.ip(`address add 172.30.${index}.2/24 dev eth0`);
      place.ip("link set eth0 up");
      place.ip(`route add default via 172.30.${index}.1`);
      await api.create(resources.nodes, nodeOf(index));
      const made: Machine = {
        name,
        place,
        programs: withUserspaceWireGuard(name, place, () => made.lacksWireGuard),
        pod: new Place(`${name}-pod`),
        podAddresses: [`10.99.${index}.2`, `fd99:0:0:${index}::2`],
        lacksWireGuard: false,
      };
      return made;
    }

    /** wireguard-go has a socket for each link's name in /run, so each node's programs get a /run of their own. */
    function withUserspaceWireGuard(name: string, place: Place, isMissing: () => boolean): Programs {
      const ownRun = join(folder, `${name}-host-run`);
      mkdirSync(ownRun);
      const enter = ["--mount", "sh", "-ec", 'mount --bind "$0" /run; exec "$@"', ownRun];
      const programs: Programs = {
        run: async (command, args, options) => {
          if (args.join(" ") !== `link add ${link} type wireguard`)
            return place.programs.run("unshare", [...enter, command, ...args], options);
          if (isMissing()) return { code: 2, stdout: "", stderr: "Error: Unknown device type.\n" };
          const words = [`--net=${place.path}`, "--", "unshare", ...enter, "wireguard-go", "--foreground", link];
          tunnels.push(spawn("nsenter", words, { stdio: "ignore" }));
          return eventually("wireguard-go", async () => {
            const shown = await programs.run("wg", ["show", link, "peers"]);
            return shown.code === 0 && shown;
          });
        },
      };
      return programs;
    }

    async function restart(one: Machine, encryption: "wireguard" | undefined): Promise<void> {
      const { name, programs } = one;
      await one.service?.stop();
      const scope = createScope(name, {
        clock,
        onFailure: (where, error) => expect.fail(`${where}: ${String(error)}`),
      });
      const [entropy, disk] = [createNodeEntropy(), createNodeDisk()];
      one.service = createPodNetworkService(
        { clock, entropy, scope, telemetry: silentTelemetry, client: api, disk, programs, hostname: name },
        {
          kubeconfigFile: "",
          nodeName: undefined,
          nodeIp: undefined,
          podCidr: undefined,
          clusterCidrs: ["10.99.0.0/16", "fd99::/48"],
          cniConfDir: join(folder, name),
          cniBinDir: cniFolder,
          cniDataDir: join(folder, `${name}-data`, "networks"),
          runDir: join(folder, `${name}-run`),
          mode: "auto",
          ...(encryption && { encryption }),
          cleanup: false,
        },
      );
      await one.service.start();
    }
  },
);
