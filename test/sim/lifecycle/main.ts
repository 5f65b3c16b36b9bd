// Runs seeds of the lifecycle model: `node test/sim/lifecycle/main.ts --seed N --seeds K`. Exit code 1 on a violation.
import { runModelSeeds } from "../model-main.ts";
import { generateLifecycleOptions, runLifecycleModel } from "./run-model.ts";

await runModelSeeds({ generate: generateLifecycleOptions, run: runLifecycleModel });
