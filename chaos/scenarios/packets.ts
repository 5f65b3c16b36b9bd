// Packet-level network faults between members, each in its own network namespace. Unlike with the proxies, packets
// simply vanish and TCP has to find out.
import type { PacketNetwork } from "../faults/packet-network.ts";
import { must } from "@keelson/base";
import type { StoreScenario, StoreStage } from "../contract.ts";

const gapOfWrites = "longest time without an acknowledged write";
const store = { namespaces: true } as const;
const common = { starts: "store", needs: "root", store, objectiveMs: 1_500, objective: gapOfWrites } as const;

type Ends = { readonly leader: string; readonly others: readonly string[] };

/** Packets are treated so for `cutMs`, then all pass; until the time is up. */
function treated(
  label: string,
  treat: (packets: PacketNetwork, ends: Ends) => void,
  cutMs = 2_000,
): (stage: StoreStage) => Promise<void> {
  return async (stage) => {
    const packets = must(stage.store.packets, "the members have namespaces");
    do {
      const leader = await stage.store.leader();
      await stage.fault(`${label} (leader ${leader})`, () =>
        treat(packets, { leader, others: stage.store.others(leader) }),
      );
      const before = packets.seen();
      await stage.sleep(cutMs);
      const after = packets.seen();
      const again = after.sentAgain - before.sentAgain;
      const late = after.outOfOrder - before.outOfOrder;
      stage.note(`${again} segments sent again, ${late} out of order`);
      if (again + late === 0) stage.violation("harness", "no packet was lost or late");
      await stage.heal("all packets pass", () => packets.heal(), "gap");
      await stage.sleep(1_500);
    } while (stage.timeFor(cutMs + 1_500));
  };
}

function isolate(packets: PacketNetwork, member: string, others: readonly string[]): void {
  for (const other of others) {
    packets.drop(member, other);
    packets.drop(other, member);
  }
}

/** TCP retransmits after about 0.2, 0.6, 1.4, 3, 6.2 and 12.6 s, so a connection stays stalled long after this cut. */
const longCutMs = 7_000;

/** The second cut leaves a quorum only with the member that has just returned. */
async function cutTwoInTurn(stage: StoreStage): Promise<void> {
  const { store: cluster } = stage;
  const packets = must(cluster.packets, "the members have namespaces");
  let round = 0;
  do {
    const leader = await cluster.leader();
    const [follower = "", otherFollower = ""] = cluster.others(leader);
    const isOfLeaders = round++ % 2 === 0;
    const first = isOfLeaders ? leader : follower;
    await stage.fault(`${first} cut off (leader ${leader})`, () => isolate(packets, first, cluster.others(first)));
    await stage.sleep(longCutMs);
    const next = isOfLeaders ? await cluster.leader() : otherFollower;
    await stage.heal("all packets pass", () => packets.heal());
    await stage.sleep(1_500);
    await stage.fault(`${next} cut off`, () => isolate(packets, next, cluster.others(next)));
    await stage.sleep(4_000);
    await stage.heal("all packets pass", () => packets.heal());
    await stage.sleep(3_000);
  } while (stage.timeFor(longCutMs + 8_500));
}

export const packetScenarios: readonly StoreScenario[] = [
  {
    ...common,
    name: "packets-leader-cut",
    fault: "packets between the leader and both followers are dropped",
    invariant: "the former leader acknowledges nothing and answers no stale read; one leader per term",
    seconds: 8,
    run: treated("leader cut off", (packets, { leader, others }) => isolate(packets, leader, others)),
  },
  {
    ...common,
    name: "packets-two-cuts",
    fault: "one member is cut off for 7 s, and another soon after its return",
    invariant: "the quorum does not wait for TCP to retransmit on the first member's connections",
    objectiveMs: 2_500,
    seconds: 32,
    run: cutTwoInTurn,
  },
  {
    ...common,
    name: "packets-leader-deaf",
    fault: "asymmetric: no packet of the followers reaches the leader",
    invariant: "the former leader acknowledges nothing and answers no stale read; one leader per term",
    seconds: 8,
    run: treated("leader deaf", (packets, { leader, others }) =>
      others.forEach((other) => packets.drop(other, leader)),
    ),
  },
  {
    ...common,
    name: "packets-leader-mute",
    fault: "asymmetric: no packet of the leader reaches the followers",
    invariant: "the former leader acknowledges nothing and answers no stale read; one leader per term",
    seconds: 8,
    run: treated("leader mute", (packets, { leader, others }) =>
      others.forEach((other) => packets.drop(leader, other)),
    ),
  },
  {
    ...common,
    name: "packets-follower-mute",
    fault: "asymmetric: no packet of one follower reaches the others",
    invariant: "it deposes nobody, neither then nor when it is heard again: writes continue",
    seconds: 8,
    run: treated("follower mute", (packets, { leader, others: [mute = "", other = ""] }) => {
      packets.drop(mute, leader);
      packets.drop(mute, other);
    }),
  },
  {
    ...common,
    name: "packets-reset",
    fault: "every packet between the leader and one follower is answered with a reset",
    invariant: "a reset is not mistaken for a crash: one stable leader, writes continue",
    seconds: 8,
    run: treated("resets", (packets, { leader, others: [other = ""] }) => {
      packets.reset(leader, other);
      packets.reset(other, leader);
    }),
  },
  {
    ...common,
    name: "packets-lost",
    fault: "10 % of the packets between members are lost",
    invariant: "no endless elections; writes continue",
    objectiveMs: 2_000,
    seconds: 6,
    run: treated("10 % lost", (packets) => packets.lose(10), 5_000),
  },
  {
    ...common,
    name: "packets-reordered",
    fault: "20 % of the packets between members are overtaken by later ones",
    invariant: "no endless elections; writes continue",
    objectiveMs: 2_000,
    seconds: 6,
    run: treated("20 % late", (packets) => packets.reorder(20), 5_000),
  },
];
