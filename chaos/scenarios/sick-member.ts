// One member is sick but alive, as the leader or as a follower, and etcd's unchanged Go client must not notice.
import { must } from "@keelson/base";
import { healthpb } from "@keelson/wire";
import { checkGoCalls, graceMs, healthyMs } from "../checkers/go-calls.ts";
import type { Scenario, StoreStage } from "../contract.ts";
import type { PeerProxies } from "../faults/peer-proxy.ts";
import { starve } from "../faults/starve.ts";
import { withGoClient } from "../traffic/go-client.ts";

type Sickness = {
  readonly name: string;
  /** Continues "the leader" or "a follower". */
  readonly fault: string;
  readonly needs: "root" | "checkout";
  /** Resolves with a function that ends the sickness. */
  readonly begin: (stage: StoreStage, member: string) => Promise<() => unknown>;
};

/** Until the members' code is compiled, their latency is five times the usual one. */
const warmUpMs = 10_000;
const recoveryLimitMs = 15_000;
const healthTimeoutMs = 2_000;

const sicknesses: readonly Sickness[] = [
  {
    name: "cpu",
    fault: "runs for 25 ms in 250",
    needs: "checkout",
    begin: async ({ store }, member) => {
      const starving = starve(() => [store.pid(member)], { runMs: 25, stopMs: 225 });
      return () => starving.stop();
    },
  },
  {
    name: "disk",
    fault: "takes 500 ms for every sync",
    needs: "root",
    begin: async ({ store }, member) => {
      await store.syncs.begin(store.pid(member), { kind: "slow", ms: 500 });
      return () => store.syncs.stop();
    },
  },
  onPeerLinks("delay", "is 200 ms from its peers, each way", (proxies, { member, peer, prng }) =>
    proxies.slow(member, peer, { delayMs: 200, jitterMs: 0, prng }),
  ),
  onPeerLinks("stalls", "has 5% of its peer traffic stall for 200 ms", (proxies, { member, peer, prng }) =>
    proxies.slow(member, peer, { delayMs: 200, jitterMs: 0, share: 0.05, prng }),
  ),
  onPeerLinks("cut-off", "is cut off from its peers", (proxies, { member, peer }) => {
    proxies.block(member, peer);
    proxies.block(peer, member);
  }),
];

export const sickMemberScenarios: readonly Scenario[] = sicknesses.flatMap((sickness) =>
  (["leader", "follower"] as const).map((role): Scenario => ({
    name: `sick-${role}-${sickness.name}`,
    needs: sickness.needs,
    starts: "store",
    store: { proxied: true },
    fault: `${role === "leader" ? "the leader" : "a follower"} ${sickness.fault}`,
    invariant:
      "from 3 s on, no call of etcd's Go client fails and no watch is 1 s behind; only that member is unhealthy",
    objectiveMs: 100,
    objective: "p99 of those calls, or three times the healthy p99 if that is more",
    seconds: 12,
    traffic: { clients: 3, pauseMs: 50 },
    run: (stage) => makeSick(stage, sickness, role),
  })),
);

type Link = Pick<StoreStage, "prng"> & { readonly member: string; readonly peer: string };

function onPeerLinks(name: string, fault: string, impair: (proxies: PeerProxies, link: Link) => void): Sickness {
  const begin: Sickness["begin"] = async ({ store, prng }, member) => {
    const proxies = must(store.proxies, "the store has proxies");
    for (const peer of store.others(member)) impair(proxies, { member, peer, prng });
    return () => proxies.heal();
  };
  return { name, fault, needs: "checkout", begin };
}

async function makeSick(stage: StoreStage, sickness: Sickness, role: "leader" | "follower"): Promise<void> {
  const { store } = stage;
  const leader = await store.leader();
  const member = role === "leader" ? leader : stage.prng.pick(store.others(leader));
  const endpoints = [member, ...store.others(member)].map((name) => store.endpoint(name));
  const sick = { fromMs: 0, toMs: 0 };
  const calls = await withGoClient(endpoints, async () => {
    await stage.sleep(warmUpMs + healthyMs);
    let end = (): unknown => undefined;
    await stage.fault(`${member} ${sickness.fault}`, async () => (end = await sickness.begin(stage, member)), "not");
    sick.fromMs = Date.now();
    try {
      await stage.sleep(Math.max(stage.seconds * 1_000, 2 * graceMs));
      const unhealthy = (await unhealthyMembers(stage)).join(", ");
      if (unhealthy !== member)
        stage.violation("health", `${member} is sick, but NOT_SERVING are: ${unhealthy || "none"}`);
      sick.toMs = Date.now();
    } finally {
      await stage.heal("healthy again", end);
    }
    await awaitHealthy(stage);
  });
  const { violations, healthyP99Ms, p99Ms, p99LimitMs, watchLagMs } = checkGoCalls(calls, sick);
  for (const { checker, text } of violations) stage.violation(checker, text);
  const context = `healthy ${Math.round(healthyP99Ms)} ms, watches up to ${Math.round(watchLagMs)} ms behind`;
  stage.recovered(`p99 of the Go client (${context})`, p99Ms, p99LimitMs);
}

async function awaitHealthy(stage: StoreStage): Promise<void> {
  const deadline = performance.now() + recoveryLimitMs;
  while ((await unhealthyMembers(stage)).length > 0) {
    if (performance.now() > deadline) return stage.violation("health", "a member stays NOT_SERVING after the sickness");
    await stage.sleep(250);
  }
}

async function unhealthyMembers({ store }: StoreStage): Promise<string[]> {
  const answers = await Promise.all(
    store.names.map((name) => store.channel(name).unary(healthpb.Health.Check, {}, { timeoutMs: healthTimeoutMs })),
  );
  return store.names.filter((_, i) => answers[i]?.status !== healthpb.ServingStatus.SERVING);
}
