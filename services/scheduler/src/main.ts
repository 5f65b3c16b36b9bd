// Entry point of keelson-scheduler.
import { readTextFile } from "@keelson/adapters/node";
import { runLeader } from "@keelson/control/run-leader";
import { parseSchedulerConfig, schedulerHelp } from "./config.ts";
import { createSchedulerService } from "./service.ts";

await runLeader({
  name: "keelson-scheduler",
  help: schedulerHelp,
  parse: (argv, env) => parseSchedulerConfig(argv, env, readTextFile),
  create: createSchedulerService,
});
