// Proves, with made-up tiers on a virtual clock, that the release check keeps its budget, reruns what has changed, and never
// passes on what it did not see. Also that its plan fits the real tiers.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { repository } from "../docs/documents.ts";
import { checkRelease, type ReleaseCheck } from "./release-check.ts";
import { planTier, tierPlans } from "./release-plan.ts";
import type { Verdict } from "./run-tier.ts";
import { nightlyTiers } from "./tiers.ts";

/** Its command is the name, the minutes that it takes, and its verdict. */
const seeded = (name: string, minutes: number, verdict: Verdict = "pass") =>
  planTier({ name, summary: "", commands: ({ seed }) => [[name, String(minutes), verdict, `--seed=${seed}`]] });
const fixed = (name: string, verdict: Verdict = "pass") =>
  planTier({ name, summary: "", commands: () => [[name, "500", verdict]] }, { code: [name] });

async function simulate(options: Pick<ReleaseCheck, "tiers"> & Partial<ReleaseCheck>) {
  let nowMs = 0;
  const commands: (readonly string[])[] = [];
  const lastRuns = { ...options.lastRuns };
  const verdict = await checkRelease({
    commit: "head",
    seed: 1,
    budgetMinutes: 100,
    isResumed: false,
    since: undefined,
    lastRuns: {},
    hasChanged: (_, pathspecs) => pathspecs.includes("changed"),
    run: (_, { commands: [command = []], budgetMs = Infinity }) => {
      commands.push(command);
      const takesMs = Number(command[1]) * 60_000;
      nowMs += Math.min(takesMs, budgetMs);
      return Promise.resolve({ verdict: takesMs > budgetMs ? "inconclusive" : (command[2] as Verdict), summary: "" });
    },
    record: (name, outcome) => {
      lastRuns[name] = { commit: "head", verdict: outcome };
    },
    nowMs: () => nowMs,
    say: () => undefined,
    ...options,
  });
  return { verdict, commands, lastRuns, ran: commands.map(([name]) => name).join(" "), minutes: nowMs / 60_000 };
}

test("each tier fills its share with rounds of fresh seeds", async () => {
  const result = await simulate({ tiers: [seeded("a", 20), seeded("b", 10)] });
  expect(result).toMatchObject({ verdict: "pass", ran: "a a b b b b", minutes: 80 });
  expect(new Set(result.commands.map(String)).size).toBe(6);
});

test("a tier that takes too long shortens the later ones", async () => {
  const result = await simulate({ tiers: [seeded("a", 75), seeded("b", 10)] });
  expect(result).toMatchObject({ verdict: "pass", ran: "a b b", minutes: 95 });
});

test.each([100, 150])("a tier of %d minutes leaves the next one no time, which is no pass", async (minutes) => {
  const result = await simulate({ tiers: [seeded("a", minutes), seeded("b", 1)] });
  expect(result).toMatchObject({ verdict: "inconclusive", ran: "a", minutes: 100 });
});

test.each(["fail", "inconclusive"] as const)("no later round makes up for the verdict %s", async (verdict) => {
  expect(await simulate({ tiers: [seeded("a", 1, verdict), seeded("b", 40)] })).toMatchObject({ verdict, ran: "a b" });
  expect(await simulate({ tiers: [seeded("a", 80), fixed("b", verdict)] })).toMatchObject({ verdict, ran: "a b" });
});

test("a tier without a seed runs unless its last run passed on the same code", async () => {
  const tiers = ["same", "changed", "failed", "new"].map((name) => fixed(name));
  const pass = { commit: "old", verdict: "pass" } as const;
  const lastRuns = { same: pass, changed: pass, failed: { commit: "old", verdict: "fail" } } as const;
  expect((await simulate({ tiers, lastRuns })).ran).toBe("changed failed new");
  expect((await simulate({ tiers, lastRuns, since: "nightly" })).ran).toBe("changed failed");
});

test("a pass of the nightly workflow does not count for a tier that the workflow leaves out", async () => {
  const manual = fixed("manual");
  const tiers = [fixed("other"), { ...manual, tier: { ...manual.tier, needsManualSetup: true } }];
  expect((await simulate({ tiers, since: "nightly" })).ran).toBe("manual");
});

test("a resumed check keeps only the passes of the same commit and budget", async () => {
  const tiers = [seeded("a", 40), seeded("b", 40, "inconclusive")];
  const resumed = { tiers, lastRuns: (await simulate({ tiers })).lastRuns, isResumed: true };
  expect((await simulate(resumed)).ran).toBe("b");
  for (const other of [{ commit: "next" }, { budgetMinutes: 110 }, { isResumed: false }])
    expect((await simulate({ ...resumed, ...other })).ran).toBe("a b");
});

test("a round has the seeded commands, shortened, and they share its minutes", () => {
  const planned = planTier(
    {
      name: "a",
      summary: "",
      commands: ({ seed, minutes }) => [["x", `${seed}`, "--seeds=90"], ["y"], ["z", `${seed}`, `${minutes}`]],
    },
    { round: { x: ["--seeds=9"] } },
  );
  expect(planned.seeded({ seed: 5, minutes: 7 }).map(String)).toEqual(["x,5,--seeds=9", "z,5,3"]);
  expect(planned.fixed).toEqual([["y"]]);
});

test.each(Object.entries(tierPlans))("the plan of %s names words and folders that exist", (name, plan) => {
  const tier = nightlyTiers.find((one) => one.name === name) ?? expect.unreachable();
  const words = planTier(tier).seeded({ seed: 1, minutes: 10 }).flat();
  expect(words).toEqual(expect.arrayContaining(Object.keys(plan.round ?? {})));
  const paths = planTier(tier, plan).code.filter((path) => !path.startsWith(":"));
  expect(paths.filter((path) => !existsSync(join(repository, path)))).toEqual([]);
});
