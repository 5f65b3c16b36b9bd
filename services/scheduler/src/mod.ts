// The scheduler's public interface, for running it inside another program.
export { parseSchedulerConfig } from "./config.ts";
export type { SchedulerService } from "./service.ts";
export { createSchedulerService, prepareScheduler } from "./service.ts";
