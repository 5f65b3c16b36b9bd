// The hollow runtime's public interface: the service for processes, and the bare runtime for simulations.
export { parseHollowConfig } from "./config.ts";
export { createFleet } from "./nodes/fleet.ts";
export { statusOfRun } from "./nodes/pod-run.ts";
export { NodeServer } from "./rpc/node-server.ts";
export type { HollowContainer, HollowOptions } from "./runtime/hollow-runtime.ts";
export { HollowRuntime } from "./runtime/hollow-runtime.ts";
