// A budget that allows no eviction is a problem only while it holds up a drain, and its own cause is the pod that is not ready.
import type { JsonObject } from "@keelson/api";
import { expect, test } from "vitest";
import { type Case, inputOf, rootsOf } from "../../testing/cases.ts";
import { app, node, object, states } from "../../testing/objects.ts";
import { diagnose } from "../diagnose.ts";

const budget = (disruptionsAllowed: number, spec: JsonObject = { minAvailable: 1 }, expectedPods = 1) =>
  object("PodDisruptionBudget", "db", {
    spec: { selector: { matchLabels: { app: "db" } }, ...spec },
    status: { disruptionsAllowed, expectedPods },
  });
const cordoned = (name: string) => node(name, { spec: { unschedulable: true } });
const blocked = "(latent) DisruptionBlocked poddisruptionbudget/db allows no eviction, so n1 cannot be drained";

test.for<Case>([
  ["no eviction, and a pod on a cordoned node", [app("db"), budget(0), cordoned("n1")], blocked],
  ["no eviction, and no cordoned node", [app("db"), budget(0)]],
  ["no eviction, and a cordoned node without its pods", [app("db"), budget(0), cordoned("n2")]],
  [
    "no eviction, and only other pods on the cordoned node",
    [app("web"), app("db", { spec: { nodeName: "n2" } }), budget(0), cordoned("n1")],
  ],
  ["room for an eviction", [app("db", { replicas: 2 }), budget(1), cordoned("n1")]],
  ["no pods", [budget(0, { minAvailable: 1 }, 0), cordoned("n1")]],
])("a budget with %s", ([, parts, ...roots]) => expect(rootsOf(parts)).toEqual(roots));

test.for(["minAvailable", "maxUnavailable"])(
  "the finding names the budget's %s, and follows from a failing pod",
  (field) => {
    const parts = [app("db", { status: states.crashing() }), budget(0, { [field]: "50%" }), cordoned("n1")];
    const { findings } = diagnose(inputOf(parts), { type: "all" });
    expect(findings.find(({ reason }) => reason === "DisruptionBlocked")).toMatchObject({
      field: { path: `spec.${field}`, value: "50%" },
      causes: [findings.find(({ reason }) => reason === "ContainerExited")?.id],
    });
  },
);
