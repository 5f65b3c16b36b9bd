// Proves that every lifecycle command survives every fault at every one of its steps, and that random commands on
// machines with wrong clocks and a faulty network keep the guarantees of the fence.
import { createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import { FenceChecks } from "./fence-checks.ts";
import { networkFaults } from "./network.ts";
import { faultKinds, Operator } from "./operator.ts";
import { generateLifecycleOptions, install, runLifecycleModel } from "./run-model.ts";
import { scenarios, standbyScenarios } from "./scenarios.ts";
import { World } from "./world.ts";

test.each(Object.entries({ ...scenarios, ...standbyScenarios }))("%s", async (scenario, { expect: expected }) => {
  expect((await runLifecycleModel(1, { scenario, fault: undefined, events: 0 })).violation).toBeUndefined();
  for (const kind of faultKinds) {
    let at = 0;
    for (; ; at++) {
      const { violation, wasFaulted } = await runLifecycleModel(at + 1, { scenario, fault: { kind, at }, events: 0 });
      expect(violation, `${kind} at step ${at}`).toBeUndefined();
      if (!wasFaulted) break;
    }
    // A command that is rejected performs no step at all.
    expect(at > 0).toBe(typeof expected !== "string");
  }
});

test("a worker that is off during a takeover follows later, without broadcasts", async () => {
  const prng = createPrng(1);
  const world = new World(prng.fork("world"), { "cp-1": 0, "cp-2": 0, "cp-3": 0, "worker-1": 0, standby: 0 });
  const operator = new Operator(world, prng.fork("operator"));
  world.observer = new FenceChecks(world, operator);
  const standby = world.machine("standby");
  const worker = world.machine("worker-1");
  let isOver = false;
  const story = (async (): Promise<void> => {
    await install(operator, world);
    await operator.type(standby, { kind: "join", role: "control-plane", isStandby: true });
    world.network.disturb("routed", []);
    for (const machine of world.machines) if (machine !== standby) operator.powerOff(machine);
    await operator.type(standby, { kind: "takeover" });
    await world.sleep(60_000);
    world.boot(worker);
    await world.sleep(15_000);
  })().finally(() => (isOver = true));
  await world.clock.until(() => isOver, 3_600_000);
  await story;
  expect(operator.violations).toEqual([]);
  expect(worker.agent?.hosts).toEqual([standby.address]);
});

test("an upgrade does not start a stopped control plane from before a restore", async () => {
  const seed = 188_793_068;
  expect((await runLifecycleModel(seed, generateLifecycleOptions(seed))).violation).toBeUndefined();
});

test("random commands, several at once", async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 200; seed++) {
    const { violation, counts } = await runLifecycleModel(seed, generateLifecycleOptions(seed));
    expect(violation, `seed ${seed}`).toBeUndefined();
    for (const name of counts.keys()) seen.add(name);
  }
  const commands = ["join", "leave", "reset", "upgrade", "reconfigure", "restore", "force-new-cluster"];
  const wanted = commands.flatMap((command) => ["done", "failed", "killed"].map((end) => `${command} ${end}`));
  const ofFence = [...networkFaults, "two clusters in a partition", "waits for an older store", "converged"];
  expect([...wanted, ...faultKinds, ...ofFence].filter((name) => !seen.has(name))).toEqual([]);
}, 120_000);

test.each([
  ["a joining control plane hears of a restore at the moment of its start", 629_775_848],
  ["a new cluster is forced on a member that the old one has removed", 629_784_647],
  ["the only control plane is reset just before a learner is promoted", 718_298_221],
  ["the quorum is lost after reconfigure has begun, and returns before its restart", 718_305_699],
  ["a control plane is reset while its superseded store is still stopping", 263_545_595],
  ["a restore fails on a joining control plane that has no store yet", 342_098_814],
])("%s", async (_, seed) => {
  expect((await runLifecycleModel(seed, generateLifecycleOptions(seed))).violation).toBeUndefined();
});
