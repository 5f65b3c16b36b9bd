// A few twin runs, chosen for what they undo. `main.ts` runs many.
import { expect, test } from "vitest";
import { runTwins } from "./run-twins.ts";
import { type Script, scriptOf } from "./script.ts";

const cases: readonly (readonly [string, (script: Script) => boolean])[] = [
  ["a half-done Job", ({ extra }) => extra.type === "delete Background" && extra.text.endsWith("jobs/batch")],
  [
    "a definition whose objects own a Secret",
    ({ extra, earlier }) =>
      extra.type === "delete definition" &&
      earlier.some(({ type, text }) => type === "add dependent" && text === "widget"),
  ],
];

test.each(cases)("%s comes back as if it had never been deleted", { timeout: 120_000 }, async (_, isWanted) => {
  const seeds = Array.from({ length: 1_000 }, (_none, index) => index + 1);
  const isPlain = ({ earlier, later }: Script): boolean =>
    later.length === 0 && !earlier.some(({ type }) => type.startsWith("delete"));
  const seed = seeds.find((one) => isWanted(scriptOf(one)) && isPlain(scriptOf(one))) ?? expect.unreachable();
  const { violation, counts } = await runTwins(seed);
  expect(violation).toBeUndefined();
  expect(counts.get("equal")).toBe(1);
});

test.each([
  ["a claim whose earlier deletion a scale-down has completed", 495_919_473, "incomplete"],
  ["a claim that was deleted after a scale-down", 495_919_191, "incomplete"],
  ["a claim that a scale-down deleted under the policy that is taken back", 781_362_155, "incomplete"],
  ["a claim that later commands added and deleted under the policy that is taken back", 41_504, "incomplete"],
  ["a claim that a scale-down kept under the policy that is taken back", 833_459_554, "left-behind"],
  ["a claim that later commands added and left without a replica or an owner", 14_823, "no-owner"],
  ["a claim that a StatefulSet without replicas does not own again", 495_919_450, "no-owner"],
])("the plan names %s", { timeout: 120_000 }, async (_, seed, note) => {
  const { violation, counts } = await runTwins(seed);
  expect(violation).toBeUndefined();
  expect(counts.get(`excused by ${note}`)).toBe(1);
});

test("a dependent whose other owner is gone as well is kept", { timeout: 120_000 }, async () => {
  const { violation, counts } = await runTwins(709_836_276);
  expect(violation).toBeUndefined();
  expect(counts.get("equal")).toBe(1);
});

test("an external volume keeps its data when another one is erased", { timeout: 120_000 }, async () => {
  expect((await runTwins(234_528_386, { hasExternalVolumes: true })).violation).toBeUndefined();
});

test("the data of a deleted claim is a loss if the undo ends its last pods", { timeout: 120_000 }, async () => {
  const { violation, counts } = await runTwins(951_220_770);
  expect(violation).toBeUndefined();
  expect(counts.get("needed --delete-data")).toBe(1);
});

test.each([
  ["delete a claim in use", 7],
  ["delete a snapshot", 7],
  ["replace with an immutable change", 7],
] as const)(
  'after the accident "%s", an undo may be killed at any write',
  { timeout: 120_000 },
  async (accident, seed) => {
    const { violation, counts } = await runTwins(seed, {
      accident,
      hasExternalVolumes: true,
      isSlow: true,
      isKilled: true,
    });
    expect(violation).toBeUndefined();
    expect(counts.get("equal")).toBe(1);
    expect(counts.get("killed and run again")).toBeGreaterThan(1);
  },
);

test(
  "a return to an earlier time resumes the Job that its killed first run created",
  { timeout: 120_000 },
  async () => {
    expect((await runTwins(7_015, { isKilled: true })).violation).toBeUndefined();
  },
);
