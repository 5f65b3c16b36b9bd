// Runs seeds of the rollout model: `node test/sim/lifecycle/rollout/main.ts --seed N --seeds K`. Exit code 1 on a violation.
import { runModelSeeds } from "../../model-main.ts";
import { generateRolloutOptions, runRolloutModel } from "./run-model.ts";

await runModelSeeds({ generate: generateRolloutOptions, run: runRolloutModel });
