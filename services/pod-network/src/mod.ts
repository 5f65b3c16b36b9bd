// The public API of the pod network service.
export type { PodNetworkConfig } from "./config.ts";
export { parsePodNetworkConfig, podNetworkHelp } from "./config.ts";
export type { PodNetworkWorld } from "./service.ts";
export { createPodNetworkService } from "./service.ts";
