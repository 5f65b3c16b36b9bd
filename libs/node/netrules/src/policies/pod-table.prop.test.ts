// Proves for random clusters that the nodes' rules allow exactly the packets that the NetworkPolicy API documentation
// allows, and that an incremental update gives the same table as a full write.
import { addressToNumber, numberToAddress } from "@keelson/api";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { arbitraryCluster, everyPacket, nodeOf } from "../../testing/arbitrary-cluster.ts";
import { NftReader, type Packet } from "../../testing/nft-reader.ts";
import { mayPass, type Cluster } from "../../testing/reference-policy.ts";
import { changeTable, replaceTable, type NftTable } from "./nft-table.ts";
import { podTable } from "./pod-table.ts";
import { addOnsOf, policyPodOf } from "./policy-pod.ts";
import { rulesOfPolicy } from "./policy-rules.ts";

const name = "ip keelson-pods";
/** Each cluster is tested with every 13th packet, starting at a different offset. */
const packetsStep = 13;

function tableOf(
  nodeName: "n1" | "n2",
  { policies, pods, namespaces, services, slices }: Cluster,
  family: 4 | 6 = 4,
): NftTable {
  const own = (cidr: string): string => (family === 4 ? cidr : toIpv6(cidr));
  return podTable({
    nodeName,
    podCidr: own(nodeName === "n1" ? "10.1.1.0/24" : "10.1.2.0/24"),
    clusterCidrs: [own("10.1.0.0/16")],
    policies: policies.flatMap((policy) => rulesOfPolicy(policy, namespaces, family)),
    pods: [...pods.flatMap((pod) => policyPodOf(pod, family) ?? []), ...addOnsOf(services, slices, family)],
  });
}

/** Moves every IPv4 address and CIDR in a text into fd00::/96. */
function toIpv6(text: string): string {
  return text.replaceAll(/(\d+\.\d+\.\d+\.\d+)(?:\/(\d+))?/g, (_, address: string, length: string | undefined) => {
    const moved = numberToAddress(addressToNumber("fd00::") + addressToNumber(address), 6);
    return length === undefined ? moved : `${moved}/${Number(length) + 96}`;
  });
}

it("has the same rules for IPv6 as for IPv4", async () => {
  const commands = (table: NftTable): string =>
    replaceTable("TABLE", table).replace(/^add element TABLE inside .*\n/m, "");
  await fc.assert(
    fc.property(arbitraryCluster, (cluster) => {
      // The blocks that are IPv6 already become IPv4, so that they stay foreign to the table.
      const moved = JSON.stringify(cluster).replaceAll(/"[^"]*::[^"]*"|"[\d./]+"/g, (text) =>
        text.includes(":") ? '"0.0.0.0/0"' : toIpv6(text),
      );
      const expected = toIpv6(commands(tableOf("n1", cluster)))
        .replaceAll(/\bip /g, "ip6 ")
        .replaceAll("ipv4_addr", "ipv6_addr");
      expect(commands(tableOf("n1", JSON.parse(moved) as Cluster, 6))).toBe(expected);
    }),
    { numRuns: 100, seed: 1 },
  );
});

it("passes what the documentation lets pass, and nothing else", async () => {
  const seen = { passed: 0, stopped: 0 };
  await fc.assert(
    fc.property(arbitraryCluster, fc.nat(packetsStep - 1), (cluster, first) => {
      const nodes = { n1: new NftReader(), n2: new NftReader() };
      for (const node of ["n1", "n2"] as const) nodes[node].run(replaceTable(name, tableOf(node, cluster)));
      for (let index = first; index < everyPacket.length; index += packetsStep) {
        const packet = everyPacket[index] as Packet;
        const onTheWay = new Set([nodeOf(packet.from), nodeOf(packet.to)]);
        const passes = [...onTheWay].every((node) => node === undefined || nodes[node].passes(packet));
        if (passes !== mayPass(cluster, packet)) expect({ packet, passes }).toEqual({ packet, passes: !passes });
        seen[passes ? "passed" : "stopped"]++;
      }
    }),
    { numRuns: 100, seed: 1 },
  );
  expect(seen.passed).toBeGreaterThan(500);
  expect(seen.stopped).toBeGreaterThan(500);
});

it("comes from any state to any other as if it had started there", async () => {
  await fc.assert(
    fc.property(fc.array(arbitraryCluster, { minLength: 2, maxLength: 4 }), (states) => {
      const changed = new NftReader();
      let present = tableOf("n1", states[0] as Cluster);
      changed.run(replaceTable(name, present));
      for (const state of states.slice(1)) {
        const wanted = tableOf("n1", state);
        changed.run(changeTable(name, present, wanted));
        const fresh = new NftReader();
        fresh.run(replaceTable(name, wanted));
        expect(changed.state()).toEqual(fresh.state());
        expect(changeTable(name, wanted, tableOf("n1", state))).toBe("");
        present = wanted;
      }
    }),
    { numRuns: 20 },
  );
});
