// CPU starvation and clock faults of store members, and several faults at once.
import { must } from "@keelson/base";
import type { StoreScenario, StoreStage } from "../contract.ts";
import { starve } from "../faults/starve.ts";

const gapOfWrites = "longest time without an acknowledged write";
const returnLimitMs = 45_000;

export const environmentScenarios: readonly StoreScenario[] = [
  {
    name: "calm-store",
    starts: "store",
    fault: "none: a baseline of the machine itself",
    invariant: "those of every scenario",
    objectiveMs: undefined,
    objective: gapOfWrites,
    seconds: 6,
    run: async (stage) => {
      await stage.fault("nothing", () => stage.sleep(stage.seconds * 1_000));
      await stage.heal("still nothing", () => undefined);
    },
  },
  {
    name: "cpu-starvation-leader",
    starts: "store",
    fault: "the leader gets a tenth of its time: stopped 90 ms of every 100",
    invariant: "writes continue, with this leader or another",
    objectiveMs: 2_000,
    objective: gapOfWrites,
    seconds: 6,
    run: async (stage) => {
      const leader = await stage.store.leader();
      const starving = starve(() => [stage.store.pid(leader)], { runMs: 10, stopMs: 90 });
      await stage.fault(`${leader} starves`, () => stage.sleep(stage.seconds * 1_000));
      await stage.heal(`${leader} runs freely`, () => starving.stop());
      await stage.sleep(700);
    },
  },
  {
    name: "cpu-starvation-all",
    starts: "store",
    fault: "every member is stopped 60 ms of every 100, out of step",
    invariant: "no endless elections: writes continue",
    objectiveMs: 3_000,
    objective: gapOfWrites,
    seconds: 6,
    run: async (stage) => {
      const starving = stage.store.names.map((name) =>
        starve(() => [stage.store.pid(name)], { runMs: 40, stopMs: 60 }),
      );
      await stage.fault("all starve", () => stage.sleep(stage.seconds * 1_000));
      await stage.heal("all run freely", () => Promise.all(starving.map((one) => one.stop())));
      await stage.sleep(700);
    },
  },
  {
    name: "clock-jump",
    starts: "store",
    store: { skewedClock: true },
    fault: "the wall clock of the leader jumps an hour ahead, then of all, then two hours back",
    invariant: "elections and leases use the monotonic clock: writes continue",
    objectiveMs: 1_000,
    objective: gapOfWrites,
    seconds: 6,
    run: async (stage) => {
      const leader = await stage.store.leader();
      await stage.fault(`${leader} +1 h`, () => stage.store.setClockOffset(leader, 3_600));
      await stage.sleep(1_500);
      await stage.fault("all +1 h", () => stage.store.names.forEach((name) => stage.store.setClockOffset(name, 3_600)));
      await stage.sleep(1_500);
      await stage.fault("all −1 h", () =>
        stage.store.names.forEach((name) => stage.store.setClockOffset(name, -3_600)),
      );
      await stage.sleep(1_500);
    },
  },
  {
    name: "clocks-apart",
    starts: "store",
    store: { skewedClock: true },
    fault: "one wall clock is an hour ahead, one an hour behind, and the leader dies again and again",
    invariant: "leases last as long as they were granted for, across leader changes: writes continue",
    objectiveMs: 1_000,
    objective: gapOfWrites,
    seconds: 12,
    run: async (stage) => {
      const { store } = stage;
      await stage.fault("clocks an hour apart", () => {
        for (const [index, name] of store.names.entries()) store.setClockOffset(name, (index - 1) * 3_600);
      });
      do {
        const leader = await store.leader();
        await stage.fault(`kill -9 ${leader}`, () => store.kill(leader));
        await stage.sleep(1_500);
        await stage.heal(`start ${leader}`, async () => {
          store.start(leader);
          await store.ready(returnLimitMs, [leader]);
        });
        await stage.sleep(1_000);
      } while (stage.timeFor(4_000));
    },
  },
  {
    name: "random-soup",
    starts: "store",
    store: { proxied: true },
    fault: "a random mix of kills, pauses, partitions, slow links and resets, up to two at once",
    invariant: "those of every scenario",
    objectiveMs: 5_000,
    objective: gapOfWrites,
    seconds: 20,
    run: soup,
  },
];

async function soup(stage: StoreStage): Promise<void> {
  const proxies = must(stage.store.proxies, "the store has proxies");
  const { names } = stage.store;
  do {
    const [one, two] = [stage.prng.pick(names), stage.prng.pick(names)];
    const kind = stage.prng.pick(["kill", "pause", "cut", "one-way cut", "slow", "reset", "kill and cut"] as const);
    await stage.fault(
      `${kind} ${one} ${two}`,
      async () => {
        if (kind === "kill" || kind === "kill and cut") await stage.store.kill(one);
        if (kind === "pause") stage.store.pause(one);
        if (kind === "reset") proxies.reset(one, two);
        if (kind === "slow" && one !== two) proxies.slow(one, two, { delayMs: 30, jitterMs: 60, prng: stage.prng });
        // One is dead: what is cut is the link of the two that are left.
        const [from, to] = kind === "kill and cut" ? names.filter((name) => name !== one) : [one, two];
        if (kind.endsWith("cut") && from !== undefined && to !== undefined && from !== to) {
          proxies.block(from, to);
          if (kind !== "one-way cut") proxies.block(to, from);
        }
      },
      "not",
    );
    await stage.sleep(300 + stage.prng.below(1_700));
    await stage.heal(
      "all whole",
      async () => {
        proxies.heal();
        for (const name of names) {
          stage.store.resume(name);
          stage.store.start(name);
        }
        await stage.store.ready(returnLimitMs);
      },
      "first",
    );
    await stage.sleep(500 + stage.prng.below(1_000));
  } while (stage.timeFor(4_000));
}
