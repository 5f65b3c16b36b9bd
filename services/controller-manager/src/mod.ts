// The controller manager's public interface, for running it inside another program.
export type { ControllerManagerConfig } from "./config.ts";
export { controllerManagerHelp, parseControllerManagerConfig } from "./config.ts";
export { controllerNames } from "./controllers.ts";
export type { ControllerManagerService, ControllerManagerWorld } from "./service.ts";
export { createControllerManagerService, prepareControllers } from "./service.ts";
