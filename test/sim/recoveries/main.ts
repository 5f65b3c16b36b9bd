// Runs the judge of recoveries on real processes: `node test/sim/recoveries/main.ts --seed 1 --seeds 3`. A seed fixes
// the operator's choices as far as the timing allows. After a violation the members' files and logs are kept.
import { rmSync } from "node:fs";
import { createPrng, messageOf } from "@keelson/base";
import { runModelSeeds } from "../model-main.ts";
import { Deployment } from "./deployment.ts";
import { Operator } from "./operator.ts";
import { ProcessSite } from "./process-site.ts";

await runModelSeeds({
  generate: (seed) => ({ seed, disasters: 2 }),
  run: async (seed, { disasters }) => {
    const counts = new Map<string, number>();
    const site = await ProcessSite.create();
    const run = {
      prng: createPrng(seed),
      story: (line: string) => void process.stdout.write(`${line}\n`),
      count: (what: string) => void counts.set(what, (counts.get(what) ?? 0) + 1),
    };
    const deployment = new Deployment(site, run, [1, 2, 3]);
    try {
      const operator = new Operator(deployment);
      for (let i = 0; i < disasters; i++) await operator.liveThroughDisaster();
    } catch (error) {
      return { violation: `${messageOf(error)} (see ${site.directory})`, counts };
    } finally {
      deployment.close();
      await site.stop();
    }
    rmSync(site.directory, { recursive: true, force: true });
    return { violation: undefined, counts };
  },
});
