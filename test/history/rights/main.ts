// Runs seeds of the judge of rights: `node test/history/rights/main.ts --seed N --seeds K`. Exit code 1 on a violation.
import { runModelSeeds } from "../../sim/model-main.ts";
import { defaultOptions, runRights } from "./run.ts";

await runModelSeeds({ generate: () => defaultOptions, run: runRights });
