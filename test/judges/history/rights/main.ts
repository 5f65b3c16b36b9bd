// Runs seeds of the judge of rights: `node test/judges/history/rights/main.ts --seed N --seeds K`. Exit code 1 on a violation, or
// if a long series never produced something that it should.
import { runModelSeeds } from "../../../sim/model-main.ts";
import { addCounts, allDimensions, seedsForAllDimensions, stayedAtZero } from "./dimensions.ts";
import { defaultOptions, runRights } from "./run.ts";

const totals = new Map<string, number>();
let seeds = 0;

await runModelSeeds({
  generate: () => defaultOptions,
  run: async (seed, options) => {
    const outcome = await runRights(seed, options);
    addCounts(totals, outcome.counts);
    seeds++;
    return outcome;
  },
});

const missing = seeds < seedsForAllDimensions ? [] : stayedAtZero(allDimensions, totals);
if (missing.length > 0) {
  process.stdout.write(`stayed at zero: ${missing.join("; ")}\n`);
  process.exitCode = 1;
}
