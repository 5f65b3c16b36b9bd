// Entry point of keelson-scheduler.
import { runLeader } from "@keelson/adapters/leader";
import { readTextFile } from "@keelson/adapters/node";
import { parseSchedulerConfig, schedulerHelp } from "./config.ts";
import { createSchedulerService } from "./service.ts";

await runLeader({
  name: "keelson-scheduler",
  help: schedulerHelp,
  parse: (argv, env) => parseSchedulerConfig(argv, env, readTextFile),
  create: createSchedulerService,
});
