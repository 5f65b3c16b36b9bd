// The failure detector in simulated clusters: what it finds and how fast, what it must never take for a lost node, and
// what it costs.
import { createPrng, fnv32Text } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { SimulatedCluster } from "../testing/cluster.ts";
import { FailureDetector } from "./detector.ts";
import { encodeProbe } from "./probe-message.ts";

const seeds = Array.from({ length: 20 }, (_, index) => index + 1);

/** A cluster in which every node has heard from every other, at a random moment of their rounds. */
function settled(size: number, seed: number, network = {}) {
  const cluster = new SimulatedCluster(size, seed);
  Object.assign(cluster.network, network);
  cluster.run(2_000 + size * 80 + seed * 37);
  return cluster;
}

/** The changes as text, each with the seconds since `sinceMs`. */
function changesOf({ changes }: SimulatedCluster, sinceMs = 0) {
  return changes
    .filter(({ atMs }) => atMs >= sinceMs)
    .map(({ atMs, by, of, verdict }) => ({ what: `${by}: ${of} ${verdict}`, seconds: (atMs - sinceMs) / 1_000 }));
}

type Changes = ReturnType<typeof changesOf>;
const whatOf = (changes: Changes) => changes.map(({ what }) => what).sort();
const latestOf = (changes: Changes) => Math.max(...changes.map(({ seconds }) => seconds));

describe("a lost node", () => {
  test("is found by every other node within about 2 s, and is used again about 2 s after its return", () => {
    for (const seed of seeds) {
      const cluster = settled(3, seed, { delayMsMax: 20 });
      const cutMs = cluster.nowMs;
      cluster.node("n2").isPowered = false;
      cluster.run(10_000);
      expect(whatOf(changesOf(cluster))).toEqual(["n0: n2 unreachable", "n1: n2 unreachable"]);
      expect(latestOf(changesOf(cluster, cutMs))).toBeLessThan(2.05);
      const backMs = cluster.nowMs;
      cluster.node("n2").isPowered = true;
      cluster.run(5_000);
      const returns = changesOf(cluster, backMs);
      expect(whatOf(returns)).toEqual(["n0: n2 reachable", "n1: n2 reachable"]);
      for (const { seconds } of returns) expect(seconds).toSatisfy((value: number) => value >= 2 && value < 3);
    }
  });

  test.each([
    ["one-way", { n0: "n1" }],
    ["two-way", { n0: "n1", n1: "n0" }],
  ])("behind a %s partition is avoided only by the node on the other side", (_, cuts) => {
    for (const seed of seeds) {
      const cluster = settled(4, seed, { loss: 0.02 });
      const cutMs = cluster.nowMs;
      for (const [from, to] of Object.entries(cuts)) cluster.node(from).cutTo.add(to);
      cluster.run(60_000);
      expect(whatOf(changesOf(cluster))).toEqual(["n0: n1 unreachable", "n1: n0 unreachable"]);
      expect(latestOf(changesOf(cluster, cutMs))).toBeLessThan(2.05);
    }
  });

  test("stays avoided across a restart of the detector, and is found if it is lost during one", () => {
    const cluster = settled(3, 1);
    const observer = cluster.node("n0");
    cluster.node("n1").isPowered = false;
    cluster.run(3_000);
    const restartMs = cluster.nowMs;
    cluster.restart(observer, 2_000);
    cluster.node("n2").isPowered = false;
    cluster.run(10_000);
    expect(whatOf(changesOf(cluster, restartMs))).toEqual(["n0: n2 unreachable"]);
    expect(observer.detector.save().map(({ isUnreachable }) => isUnreachable)).toEqual([true, true]);
  });

  test.each([
    ["until its endpoints serve", 10_000, 11],
    ["for 32 s if they never accept this node's connections", 60_000, 33],
  ])("that has rebooted stays avoided %s", (_, startMs, secondsMax) => {
    const cluster = settled(2, 1);
    const node = cluster.node("n1");
    node.isPowered = false;
    cluster.run(10_000);
    const bootMs = cluster.nowMs;
    Object.assign(node, { isPowered: true, isServing: false });
    cluster.run(startMs);
    node.isServing = true;
    cluster.run(2_000);
    const seconds = expect.toSatisfy((value: number) => value >= secondsMax - 1 && value < secondsMax);
    expect(changesOf(cluster, bootMs)).toEqual([{ what: "n0: n1 reachable", seconds }]);
  });

  test("that is back after 3 s is soon used again, although a policy keeps this node from its endpoints", () => {
    const cluster = settled(2, 1);
    Object.assign(cluster.node("n1"), { isPowered: false, isServing: false });
    cluster.run(3_000);
    const backMs = cluster.nowMs;
    cluster.node("n1").isPowered = true;
    cluster.run(3_000);
    expect(whatOf(changesOf(cluster, backMs))).toEqual(["n0: n1 reachable"]);
  });

  test("whose link flaps is avoided until the link has settled", () => {
    for (const seed of seeds) {
      const cluster = settled(2, seed);
      for (let flap = 0; flap < 100; flap++) {
        cluster.node("n1").isPowered = flap % 2 === 1;
        cluster.run(6_000);
      }
      const verdicts = cluster.changes.map(({ verdict }) => verdict);
      // The hold-down is 2 s, then 4 s, and then outlasts the time for which the link is up.
      expect(verdicts).toEqual(["unreachable", "reachable", "unreachable", "reachable", "unreachable"]);
      cluster.run(3_000);
      expect(cluster.changes.at(-1)?.verdict).toBe("reachable");
    }
  });
});

describe("no node is avoided", () => {
  test("with 5 % loss, delays of up to 300 ms, and processes that stall and restart", () => {
    const cluster = settled(5, 7, { loss: 0.05, delayMsMax: 300 });
    const prng = createPrng(7);
    while (cluster.nowMs < 30 * 60_000) {
      const node = prng.pick(cluster.nodes);
      if (prng.chance(0.3)) cluster.restart(node, prng.below(5_000));
      else node.stalledUntilMs = cluster.nowMs + prng.below(20_000);
      cluster.run(prng.below(10_000));
    }
    expect(cluster.changes).toEqual([]);
  });

  test("for a firewall that begins to drop echo requests, and the applications behind it get no stream of connections", () => {
    for (const seed of seeds) {
      const cluster = settled(2, seed);
      cluster.node("n1").firewall = "icmp";
      cluster.run(60_000);
      expect(whatOf(changesOf(cluster))).toEqual(["n0: n1 unknown"]);
      expect(cluster.counts.connects).toBe(1);
      cluster.node("n1").firewall = "none";
      cluster.run(1_000);
      expect(cluster.changes.at(-1)?.verdict).toBe("reachable");
    }
  });

  test("for a firewall that has always dropped every probe", () => {
    const cluster = new SimulatedCluster(2, 1);
    cluster.node("n1").firewall = "all";
    cluster.run(60_000);
    expect(whatOf(changesOf(cluster))).toEqual(["n0: n1 unknown"]);
    expect(cluster.counts.connects).toBe(0);
  });

  test("once it returns with a firewall", () => {
    const cluster = settled(2, 1);
    cluster.node("n1").isPowered = false;
    cluster.run(10_000);
    Object.assign(cluster.node("n1"), { isPowered: true, firewall: "icmp" });
    cluster.run(3_000);
    expect(cluster.changes.map(({ verdict }) => verdict)).toEqual(["unreachable", "unknown"]);
  });

  test("for forged gossip, which does not delay a true verdict either", () => {
    const cluster = settled(60, 1);
    const suspects = cluster.nodes.slice(2, 34).map(({ name }) => fnv32Text(name));
    cluster.node("n1").isPowered = false;
    for (let round = 0; round < 12; round++) {
      cluster.node("n0").requests.push(encodeProbe({ token: new Uint8Array(8), suspects, peer: "n0" }));
      cluster.run(400);
    }
    expect(whatOf(changesOf(cluster)).filter((what) => what.startsWith("n0:"))).toEqual(["n0: n1 unreachable"]);
  });
});

describe("a peer whose address changes", () => {
  /** Runs rounds in which only `answering` replies, and returns the verdicts that they give. */
  function verdictsOf(detector: FailureDetector, answering: string, rounds: number) {
    const verdicts = [];
    for (let round = 0; round < rounds; round++) {
      const { requests, connects, changes } = detector.round();
      if (answering !== "none") for (const name of connects) detector.served(name);
      verdicts.push(...changes.values());
      for (const request of requests) if (request.address === answering) detector.replied(request);
    }
    return verdicts;
  }

  test("must answer at the new one before its silence there counts, and before it is used again", () => {
    let address = "node";
    const detector = new FailureDetector({ prng: createPrng(1), addressOf: () => address });
    detector.add("n1");
    expect(verdictsOf(detector, "node", 10)).toEqual([]);
    address = "gateway";
    expect(verdictsOf(detector, "node", 10)).toEqual(["unknown"]);
    expect(verdictsOf(detector, "gateway", 10)).toEqual(["reachable"]);
    expect(verdictsOf(detector, "none", 10)).toEqual(["unreachable"]);
    address = "node";
    expect(verdictsOf(detector, "none", 50)).toEqual([]);
    expect(verdictsOf(detector, "node", 10)).toEqual(["reachable"]);
  });

  test("is forgotten with its Node", () => {
    const detector = new FailureDetector({ prng: createPrng(1), addressOf: (name) => name });
    detector.add("n1");
    verdictsOf(detector, "n1", 2);
    verdictsOf(detector, "none", 3);
    detector.remove("n1");
    expect(detector.round()).toEqual({ requests: [], connects: [], changes: new Map() });
    expect(detector.save()).toEqual([]);
  });
});

describe("in a large cluster", () => {
  test("gossip tells all of 300 nodes of a loss within 5 s, although each probes the lost node only every 24 s", () => {
    const cluster = settled(300, 1, { loss: 0.02 });
    const cutMs = cluster.nowMs;
    cluster.node("n0").isPowered = false;
    cluster.run(5_000);
    const changes = changesOf(cluster);
    expect(changes).toHaveLength(299);
    expect(new Set(changes.map(({ what }) => what.split(": ")[1]))).toEqual(new Set(["n0 unreachable"]));
    expect(latestOf(changesOf(cluster, cutMs))).toBeLessThan(5);
  });

  test("a round sends 5 requests among 5,000 nodes, and at most 117 while half of them are lost", () => {
    const detector = new FailureDetector({ prng: createPrng(1), addressOf: (name) => name });
    for (let index = 0; index < 5_000; index++) detector.add(`n${index}`);
    const run = (rounds: number, answers: (name: string) => boolean) => {
      const seen = { requestsMax: 0, connectsMax: 0, unreachable: 0 };
      for (let round = 0; round < rounds; round++) {
        const { requests, connects, changes } = detector.round();
        seen.requestsMax = Math.max(seen.requestsMax, requests.length);
        seen.connectsMax = Math.max(seen.connectsMax, connects.length);
        seen.unreachable += changes.size;
        for (const request of requests) if (answers(request.address)) detector.replied(request);
      }
      return seen;
    };
    expect(run(1_001, () => true)).toEqual({ requestsMax: 5, connectsMax: 0, unreachable: 0 });
    const halfLost = run(1_200, (name) => Number(name.slice(1)) % 2 === 0);
    expect(halfLost.unreachable).toBe(2_500);
    expect(halfLost.requestsMax).toBeLessThanOrEqual(117);
    expect(halfLost.connectsMax).toBeLessThanOrEqual(48);
  });
});

test("a silence outlasts a change of address, and ends with the first reply, before the node is used again", () => {
  let address = "gateway";
  const detector = new FailureDetector({ prng: createPrng(1), addressOf: () => address });
  detector.add("peer");
  const answerRound = () => detector.round().requests.forEach((request) => detector.replied(request));
  const silenceAfter = (rounds: number): number | undefined => {
    for (let round = 0; round < rounds; round++) detector.round();
    return detector.silences.get("peer");
  };
  answerRound();
  expect(silenceAfter(4)).toBeUndefined();
  expect(silenceAfter(7)).toBe(4_000);
  address = "machine";
  expect(silenceAfter(10)).toBe(8_000);
  answerRound();
  expect(silenceAfter(1)).toBe(0);
  expect(silenceAfter(1)).toBe(400);
});
