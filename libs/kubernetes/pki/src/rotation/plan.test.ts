// Proves that in a rotation on demand no machine ever meets a certificate that it does not trust, in whatever order machines
// and the coordinator run; that control planes restart one at a time; and whom the coordinator waits for.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  nextMachinePhase,
  planRotation,
  type RotationMachine,
  type RotationPhase,
  rotationPhases,
  type RotationProgress,
  whyNotSkip,
} from "./plan.ts";

const time = { nowMs: 0, tokenGraceMs: 0 };
const start: RotationProgress = { id: "r", phase: "prepare", skipped: [], recipients: {} };

function machine(name: string, completed?: RotationPhase): RotationMachine {
  const isControlPlane = name.startsWith("cp");
  return { name, isControlPlane, report: completed && { id: "r", completed, publicKey: `key of ${name}` } };
}

function hasCompleted({ report }: RotationMachine, phase: RotationPhase): boolean {
  return report?.completed !== undefined && rotationPhases.indexOf(report.completed) >= rotationPhases.indexOf(phase);
}

function coordinate(progress: RotationProgress, machines: readonly RotationMachine[]): RotationProgress {
  const action = planRotation(progress, machines, time);
  if (action.kind === "advance") return { ...progress, phase: action.phase };
  if (action.kind === "restart") return { ...progress, restarting: action.machine };
  if (action.kind === "send-keys") return { ...progress, recipients: { ...progress.recipients, ...action.recipients } };
  return progress;
}

test("every order of events is safe, and ends", async () => {
  const everyone = [0, 1, 2, 3, 4, 5];
  const fair = Array.from({ length: 20 }, () => everyone).flat();
  const orders = fc.array(fc.constantFrom(...everyone), { minLength: 100, maxLength: 300 });
  const property = fc.property(orders, (order) => {
    let progress = start;
    const machines = ["cp1", "cp2", "cp3", "w1", "w2"].map((name) => machine(name));
    const due = (one: RotationMachine) => nextMachinePhase(progress, one, one.report?.completed);
    for (const turn of [...order, ...fair]) {
      const one = machines[turn];
      if (one === undefined) progress = coordinate(progress, machines);
      else machines[turn] = machine(one.name, due(one) ?? one.report?.completed);
      const issuers = machines.map((m) => (hasCompleted(m, m.isControlPlane ? "sign" : "reissue") ? "new" : "old"));
      const trusts = (m: RotationMachine, ca: string) =>
        ca === "new" ? hasCompleted(m, "trust") : !hasCompleted(m, "drop");
      expect(machines.every((m) => issuers.every((ca) => trusts(m, ca)))).toBe(true);
      expect(machines.filter((m) => m.isControlPlane && due(m) === "restart").length).toBeLessThan(2);
    }
    // A worker gets no keys, although it offers a public key here.
    expect([progress.phase, Object.keys(progress.recipients)]).toEqual(["done", ["cp1", "cp2", "cp3"]]);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

test("a silent machine is named before any key is created, unless it is skipped", () => {
  const ofEarlierRotation = { ...machine("w2"), report: { id: "earlier", completed: "drop" } } as const;
  const machines = [machine("cp1", "prepare"), machine("w1"), ofEarlierRotation];
  expect(planRotation(start, machines, time)).toMatchObject({
    kind: "wait",
    machines: [{ name: "w1" }, { name: "w2" }],
  });
  expect(planRotation({ ...start, skipped: ["w1", "w2"] }, machines, time).kind).toBe("send-keys");
});

test("a control plane that joins in the middle is sent the keys", () => {
  const progress = { ...start, phase: "sign", recipients: { cp1: "key of cp1" } } as const;
  expect(planRotation(progress, [machine("cp1", "sign"), machine("cp2", "prepare")], time)).toEqual({
    kind: "send-keys",
    recipients: { cp2: "key of cp2" },
  });
});

test("the old service-account key stays until pods have had time to refresh their tokens", () => {
  const progress = { ...start, phase: "restart", signingSinceMs: 100 } as const;
  const at = (nowMs: number) => planRotation(progress, [machine("w1", "restart")], { nowMs, tokenGraceMs: 50 });
  expect([at(149), at(150)]).toEqual([
    { kind: "wait-for-tokens", untilMs: 150 },
    { kind: "advance", phase: "retire-token-key" },
  ]);
});

test("neither the coordinator nor a quorum can be skipped", () => {
  const machines = ["cp1", "cp2", "cp3", "w1"].map((name) => machine(name));
  expect(whyNotSkip(["cp2", "w1"], machines, "cp1")).toBeUndefined();
  expect(whyNotSkip(["cp1"], machines, "cp1")).toContain("is this machine");
  expect(whyNotSkip(["cp2", "cp3"], machines, "cp1")).toContain("no quorum");
});
