// Entry point of keelson-scheduler.
import { createNodeHttpClient } from "@keelson/adapters/http-client";
import { readTextFile } from "@keelson/adapters/node";
import { followLostNodes } from "@keelson/avoided-nodes";
import { runLeader } from "@keelson/control/run-leader";
import { parseSchedulerConfig, schedulerHelp } from "./config.ts";
import { createSchedulerService } from "./service.ts";

await runLeader({
  name: "keelson-scheduler",
  help: schedulerHelp,
  parse: (argv, env) => parseSchedulerConfig(argv, env, readTextFile),
  create: (world, config) => {
    const lostNodes = followLostNodes({ ...world, http: createNodeHttpClient() }, config.nodeProxyAddress);
    return createSchedulerService({ ...world, lostNodes }, config);
  },
});
