// `node test/judges/history/twins/main.ts [--seed N] [--seeds N]`: twin runs, with their totals.
import { runModelSeeds } from "../../../sim/model-main.ts";
import { optionsOf, runTwins } from "./run-twins.ts";

await runModelSeeds({ generate: optionsOf, run: runTwins });
