// Proves with real packets, in network namespaces, that pod traffic passes a FORWARD chain that drops as Docker's and ufw's do,
// with both iptables backends; that other traffic stays dropped; and that NetworkPolicy still holds.
import { afterEach, describe, expect, test } from "vitest";
import {
  bridgeForwardRules,
  ensureForwarding,
  keepForwarding,
  podForwardRules,
  removeForwarding,
} from "@keelson/components";
import { podTable, replaceTable, rulesOfPolicy } from "@keelson/netrules";
import { obstacle, Place } from "../fixtures/packets/place.ts";
import { eventually } from "./local-cluster.ts";

const reason = obstacle(["ip", "nft", "nsenter", "iptables-nft", "iptables-legacy"]);
const places: Place[] = [];
const rules = podForwardRules("10.244.0.0/16");

afterEach(() => places.splice(0).forEach((place) => place.remove()));

async function run(place: Place, line: string, input = ""): Promise<string> {
  const [command = "", ...words] = line.split(" ");
  const { code, stdout, stderr } = await place.programs.run(command, words, { input });
  expect(code, stderr).toBe(0);
  return stdout;
}

async function router(): Promise<Place> {
  const node = new Place("router");
  places.push(node);
  await run(node, "tee /proc/sys/net/ipv4/ip_forward", "1");
  return node;
}

/** A place at `NETWORK.2` behind the router's link `name`, which answers on port 80. */
async function attach(node: Place, name: string, network: string): Promise<Place> {
  const place = new Place(name);
  places.push(place);
  node.ip(`link add name ${name} type veth peer name eth0 netns ${place.namespace}`);
  node.ip(`address add ${network}.1/24 dev ${name}`);
  node.ip(`link set dev ${name} up`);
  for (const line of [`address add ${network}.2/24 dev eth0`, "link set eth0 up", `route add default via ${network}.1`])
    place.ip(line);
  await place.listen(name, 80);
  return place;
}

describe.skipIf(reason !== undefined).each(["iptables-nft", "iptables-legacy"])(
  `%s (${reason ?? "skipped without root"})`,
  (iptables) => {
    test("pods get through a FORWARD chain that begins to drop later, and policies hold", async () => {
      const node = await router();
      const [a, , lan] = [
        await attach(node, "a", "10.244.1"),
        await attach(node, "b", "10.244.2"),
        await attach(node, "lan", "192.0.2"),
      ];
      await attach(node, "other", "198.51.100");
      await ensureForwarding(node.programs, rules);
      expect(await run(node, `${iptables} -S`)).not.toContain(rules.chain);

      await run(node, `${iptables} -P FORWARD DROP`);
      expect(await a.tryToAsk("10.244.2.2", 80)).toBe("silence");
      await run(node, `${iptables} -A FORWARD -j REJECT`);
      const keeper = keepForwarding(node.programs, rules, 50);
      try {
        const isOpen = async (): Promise<boolean> => (await a.tryToAsk("10.244.2.2", 80)).startsWith("b saw");
        await eventually("pod traffic", isOpen);
        await run(node, `${iptables} -F FORWARD`); // a firewall reloads
        await eventually("pod traffic again", isOpen);
        expect(keeper.warnings()).toEqual([]);
      } finally {
        await keeper.stop();
      }
      expect(await a.ask("192.0.2.2", 80, "UDP")).toContain("lan saw");
      expect(await lan.tryToAsk("198.51.100.2", 80)).toBe("silence");

      // The rules are spelled as iptables lists them, so a settled firewall is only read.
      const commands: string[] = [];
      await ensureForwarding(
        { run: (command, ...rest) => (commands.push(command), node.programs.run(command, ...rest)) },
        rules,
      );
      expect(commands.filter((command) => command.endsWith("-restore"))).toEqual([]);

      await run(node, "nft -f -", denyAllTo("10.244.2.2"));
      expect(await a.tryToAsk("10.244.2.2", 80)).toBe("silence");
      expect(await lan.ask("10.244.1.2", 80)).toContain("a saw");

      await removeForwarding(node.programs, rules.chain);
      expect(await run(node, `${iptables} -S`)).toBe("-P INPUT ACCEPT\n-P FORWARD DROP\n-P OUTPUT ACCEPT\n");
    });

    test("the nodes of a local cluster reach out through it, and nobody reaches in", async () => {
      const host = await router();
      const [node, lan] = [await attach(host, "keelson0", "172.30.0"), await attach(host, "lan", "192.0.2")];
      await run(host, `${iptables} -P FORWARD DROP`);
      expect(await node.tryToAsk("192.0.2.2", 80)).toBe("silence");
      await ensureForwarding(host.programs, bridgeForwardRules("keelson0"));
      expect(await node.ask("192.0.2.2", 80)).toContain("lan saw");
      expect(await lan.tryToAsk("172.30.0.2", 80)).toBe("silence");
    });
  },
);

/** The pod network's own table, with a deny-all policy for the pod at `address`. */
function denyAllTo(address: string): string {
  const policies = rulesOfPolicy(
    { metadata: { namespace: "shop", name: "deny" }, spec: { podSelector: {}, policyTypes: ["Ingress"] } },
    [],
  );
  const pods = [
    {
      address,
      nodeName: "n",
      namespace: "shop",
      labels: {},
      created: "",
      isAddOn: false,
      ports: new Map<string, number>(),
    },
  ];
  return replaceTable(
    "keelson-pods",
    podTable({ nodeName: "n", podCidr: "10.244.2.0/24", clusterCidrs: ["10.244.0.0/16"], policies, pods }),
  );
}
