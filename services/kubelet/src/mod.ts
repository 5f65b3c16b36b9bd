// The kubelet's public interface, for running it inside another program.
export type { KubeletConfig } from "./config.ts";
export { kubeletHelp, parseKubeletConfig } from "./config.ts";
export type { Machine } from "@keelson/pods";
export type { KubeletService, KubeletWorld } from "./service.ts";
export { createKubeletService } from "./service.ts";
