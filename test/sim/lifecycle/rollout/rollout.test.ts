// Proves that a rollout completes a good change and takes back a bad one, also when it is interrupted at any of its steps.
// Here each step gets one kind of fault; the nightly seeds combine all kinds.
import { must } from "@keelson/base";
import { expect, test } from "vitest";
import { rolloutFaultKinds, rolloutScenarios, runRolloutModel } from "./run-model.ts";

test.each(Object.keys(rolloutScenarios))("%s", async (scenario) => {
  expect((await runRolloutModel(1, { scenario, faults: [] })).violation).toBeUndefined();
});

test.each(["a release that crashes on workers soon after it was ready", "a good setting", "a reboot"])(
  "%s, interrupted at every step",
  async (scenario) => {
    let at = 0;
    for (; ; at++) {
      const kind = must(rolloutFaultKinds[at % rolloutFaultKinds.length], "a kind of fault");
      const { violation, wasFaulted } = await runRolloutModel(at + 1, { scenario, faults: [{ kind, at }] });
      expect(violation, `${kind} at step ${at}`).toBeUndefined();
      if (!wasFaulted) break;
    }
    expect(at).toBeGreaterThan(scenario === "a reboot" ? 20 : 40);
  },
);

test("a machine whose own rollback fails before its restart is still taken back", async () => {
  const faults = [
    { kind: "kill-coordinator", at: 28 },
    { kind: "step-fails", at: 50 },
  ] as const;
  const { violation } = await runRolloutModel(396_490_840, { scenario: "a setting that breaks workers", faults });
  expect(violation).toBeUndefined();
});
