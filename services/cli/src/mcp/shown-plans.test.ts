// Proves that the ID of a plan works once, for its own request, for a while, and only for the same writes.
import { expect, test } from "vitest";
import type { UndoPlan, UndoStep } from "@keelson/undo";
import { shownPlanMsMax, shownPlansMax } from "./limits.ts";
import { ShownPlans } from "./shown-plans.ts";

function planOf(uid: string): UndoPlan {
  const steps = [{ action: "delete", uid } as UndoStep];
  return { reason: "undo of 7", changes: [], steps, conflicts: [], notes: [], destroys: [] };
}

const shown = { request: "7", plan: planOf("a") };

test("an ID works once", () => {
  const plans = new ShownPlans();
  const id = plans.add("7", planOf("a"), 0);
  expect(plans.redeem(id, shown, shownPlanMsMax)).toBeUndefined();
  expect(plans.redeem(id, shown, shownPlanMsMax)).toContain("used");
});

test.each([
  ["expired", shown, shownPlanMsMax + 1],
  ["other arguments", { ...shown, request: "8" }, 0],
  ["has changed", { ...shown, plan: planOf("b") }, 0],
])("an ID is refused: %s", (reason, asked, nowMs) => {
  const plans = new ShownPlans();
  expect(plans.redeem(plans.add("7", planOf("a"), 0), asked, nowMs)).toContain(reason);
});

test("only the newest plans are kept", () => {
  const plans = new ShownPlans();
  const ids = Array.from({ length: shownPlansMax + 1 }, () => plans.add("7", planOf("a"), 0));
  expect(ids.filter((id) => plans.redeem(id, shown, 0) !== undefined)).toEqual(ids.slice(0, 1));
});
