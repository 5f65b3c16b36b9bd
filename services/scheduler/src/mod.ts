// The scheduler's public interface, for running it inside another program.
export type { SchedulerConfig } from "./config.ts";
export { parseSchedulerConfig, schedulerHelp } from "./config.ts";
export type { SchedulerService, SchedulerWorld } from "./service.ts";
export { createSchedulerService, prepareScheduler } from "./service.ts";
