// Proves that a rollout completes a good change and takes back a bad one, also when it is interrupted at any of its steps.
// Here each step gets one kind of fault; the nightly seeds combine all kinds.
import { must } from "@keelson/base";
import { expect, test } from "vitest";
import { rolloutFaultKinds, rolloutScenarios, runRolloutModel } from "./run-model.ts";

test.each(Object.keys(rolloutScenarios))("%s", async (scenario) => {
  expect((await runRolloutModel(1, { scenario, faults: [] })).violation).toBeUndefined();
});

test.each(["a release that crashes on workers soon after it was ready", "a good setting"])(
  "%s, interrupted at every step",
  async (scenario) => {
    let at = 0;
    for (; ; at++) {
      const kind = must(rolloutFaultKinds[at % rolloutFaultKinds.length], "a kind of fault");
      const { violation, wasFaulted } = await runRolloutModel(at + 1, { scenario, faults: [{ kind, at }] });
      expect(violation, `${kind} at step ${at}`).toBeUndefined();
      if (!wasFaulted) break;
    }
    expect(at).toBeGreaterThan(40);
  },
);
