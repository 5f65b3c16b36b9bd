// Proves that an action changes the cluster only as its last confirmed preview said, and reports truly how far it got.
// Every action runs once for each of its requests and each disturbance: a second client's write, a Cancel, or a lost
// connection.
import { randomUUID } from "node:crypto";
import { createNodeClock } from "@keelson/adapters/node";
import { controllerReference, type JsonObject } from "@keelson/api";
import { changedPaths, fieldChanges, uidOf, valueAt } from "@keelson/history";
import { describe, expect, test } from "vitest";
import { createTestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { updateSteps, writtenPart } from "../../../services/dashboard/src/actions/action.ts";
import { type Arrange, type Client, situations } from "./situations.ts";
import { type Effect, interruptions, type Round, Operator } from "./operator.ts";

/** What is wrong with one write, if anything. `step` is its step in the preview. */
function faultOf(
  { method, path, before, after, isLate, isRollback }: Effect,
  round: Round,
  step: Round["preview"]["steps"][number] | undefined,
): string | undefined {
  const seen = round.seen.get(path);
  if (isLate) return "was sent after the action was stopped";
  if (step === undefined) return "is not in the preview";
  if (isRollback) {
    const original = round.effects.find((one) => one.path === path)?.before;
    const isBack = fieldChanges(original?.["data"], after?.["data"]).length === 0;
    return isBack && round.outcome.notes.join().includes("taken back") ? undefined : "is no rollback that was reported";
  }
  if (uidOf(before) !== uidOf(seen)) return "hit another object of the name";
  const isRemoval = method === "DELETE" || (method === "POST" && before !== undefined);
  if (isRemoval !== (step.verb === "delete" || step.verb === "evict")) return `is not the ${step.verb} of the preview`;
  if (
    step.verb === "evict" &&
    controllerReference(before ?? {}) === undefined &&
    controllerReference(seen ?? {}) !== undefined
  )
    return "lost a pod that the preview showed with a controller";
  if (before === undefined || after === undefined || seen === undefined || step.verb !== "update") return undefined;
  const [was, is, shown] = [before, after, seen].map(writtenPart);
  const unseen = changedPaths(was, is).find(
    (field) => fieldChanges(valueAt(was, field), valueAt(shown, field)).length > 0,
  );
  if (unseen !== undefined) return `overwrote a value of ${JSON.stringify(unseen)} that is newer than the preview`;
  const changedLines = (patch: typeof step.patch = []): string =>
    JSON.stringify(patch.filter(({ mark }) => mark !== " "));
  const made = changedLines(updateSteps(step.target, before, after)[0]?.patch);
  return made === changedLines(step.patch) ? undefined : `changed ${made}, and not ${changedLines(step.patch)}`;
}

function faultsOf(round: Round): readonly string[] {
  const { preview, effects, outcome, seen } = round;
  const paths = [...seen.keys()];
  const faults = effects.flatMap((effect) => {
    const fault = faultOf(effect, round, preview.steps[paths.indexOf(effect.path)]);
    return fault === undefined ? [] : `${effect.method} ${effect.path} ${fault}`;
  });
  const said = [outcome.summary, ...outcome.notes].join(" ");
  if (effects.length > 0 && /nothing (?:was changed|had to change)/i.test(said))
    faults.push(`it wrote, and said: ${said}`);
  if (effects.length === 0 && said.startsWith("Done")) faults.push(`it wrote nothing, and said: ${said}`);
  return faults;
}

async function tryAll(
  arrange: Arrange,
): Promise<{ readonly faults: readonly string[]; readonly states: ReadonlySet<string> }> {
  const server = await createTestServer(createNodeClock());
  const send: Client = async (method, path, body) => {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    // Each write is a command of its own.
    const headers = { "content-type": type, "keelson-session": randomUUID() };
    return (await server.send({ method, path, body, headers })).json() as JsonObject;
  };
  let count = 0;
  const prepare = async (kinds?: Awaited<ReturnType<Operator["kinds"]>>) => {
    const name = `case-${count++}`;
    await send("POST", "/api/v1/namespaces", { metadata: { name } });
    return { ...(await arrange(send, name)), operator: new Operator(server, name, kinds) };
  };
  const kinds = await new Operator(server, "first").kinds();
  const calm = await prepare(kinds);
  const [undisturbed] = await calm.operator.run(calm.request);
  expect(undisturbed?.outcome.summary).toMatch(/^Done, as revision/);
  expect(undisturbed?.effects).toHaveLength(undisturbed?.preview.steps.length ?? 1);
  const cases = [...interruptions, ...Object.keys(calm.writes)].flatMap((what) =>
    Array.from({ length: calm.operator.steps }, (_, step) => ({ what, step })),
  );
  const states = new Set<string>();
  const faults = await Promise.all(
    cases.map(async ({ what, step }) => {
      const { operator, request, writes } = await prepare(kinds);
      const rounds = await operator.run(request, step, writes[what] ?? (what as (typeof interruptions)[number]));
      for (const { outcome } of rounds) states.add(outcome.state);
      return rounds.flatMap(faultsOf).map((fault) => `${what} at request ${step}: ${fault}`);
    }),
  );
  return { faults: faults.flat(), states };
}

// Most of the time is spent in the pauses of a drain and an undo.
describe.concurrent("an action does what its preview said", { timeout: 120_000 }, () => {
  test.for(Object.entries(situations))("%s", async ([, arrange]) => {
    const { faults, states } = await tryAll(arrange);
    expect(faults).toEqual([]);
    expect([...states].sort()).toEqual(["changed", "done", "failed", "stopped"]);
  });
});
