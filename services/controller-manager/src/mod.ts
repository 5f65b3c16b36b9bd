// The controller manager's public interface, for running it inside another program.
export { parseControllerManagerConfig } from "./config.ts";
export type { ControllerManagerService, ControllerManagerWorld } from "./service.ts";
export { createControllerManagerService, prepareControllers } from "./service.ts";
