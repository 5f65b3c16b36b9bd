// Damage to the files of store members, which they must repair by themselves.
import { compareVoters } from "../checkers/voters.ts";
import { Restarter } from "../cluster/restarter.ts";
import type { StoreScenario, StoreStage } from "../contract.ts";
import { commitMs, damageMember, harms } from "../faults/damage-member.ts";

const wholeMsMax = 60_000;
const pollMs = 200;

export const damageScenario: StoreScenario = {
  name: "file-damage",
  starts: "store",
  // The WAL soon lacks its first entries, so a repair needs the other members, as in a store of any age.
  store: { flags: ["--snapshot-count=200", "--snapshot-catchup-entries=50"] },
  fault:
    "a member's file gets a flipped bit, or is cut, deleted or put back to an older copy, while it runs or is stopped",
  invariant: "no wrong answer; restarted only as systemd would, it becomes one of three equal voters again",
  objectiveMs: wholeMsMax,
  objective: "from the damage to three voters with the same hash",
  seconds: 40,
  traffic: { keys: 200, padding: 1_500, pauseMs: 40 },
  run: async (stage) => {
    const restarter = new Restarter(stage.store);
    try {
      await stage.sleep(commitMs);
      let round = 0;
      while ((await damageOnce(stage, restarter, round++)) && stage.timeFor(5_000));
    } finally {
      await restarter.close();
    }
  },
};

/** False if the store has not become whole again. */
async function damageOnce(stage: StoreStage, restarter: Restarter, round: number): Promise<boolean> {
  const { store, prng } = stage;
  const victim = prng.pick(store.names);
  const order = { harm: harms[round % harms.length] ?? "flipped", isRunning: prng.chance(0.5) };
  const done = await damageMember(order, { store, restarter, victim, prng });
  if (done === undefined) return becomesWhole(stage, `${victim} had no such file`);
  const label = `${victim} (${order.isRunning ? "running" : "stopped"}): ${done.story}`;
  await stage.fault(label, () => undefined, "not");
  if (!(await becomesWhole(stage, label))) return false;
  if (!order.isRunning) return true;
  // Its memory can hide the damage.
  const restart = async (): Promise<void> => {
    await restarter.stop(victim, done.signal);
    restarter.start(victim);
  };
  await stage.fault(`${victim} restarts`, restart, "not");
  return becomesWhole(stage, `${label}, and it restarts`);
}

async function becomesWhole(stage: StoreStage, label: string): Promise<boolean> {
  const sinceMs = performance.now();
  for (; ; await stage.sleep(pollMs)) {
    const voters = await compareVoters(stage.store);
    const tookMs = performance.now() - sinceMs;
    if (!voters.areEqual && tookMs <= wholeMsMax) continue;
    stage.recovered(label, tookMs);
    if (voters.areEqual) await stage.heal("three equal voters", () => undefined);
    else stage.violation("repair", `${label}: ${voters.problem}`);
    return voters.areEqual;
  }
}
