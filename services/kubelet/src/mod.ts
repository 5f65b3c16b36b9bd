// The kubelet's public interface, for running it inside another program.
export { parseKubeletConfig } from "./config.ts";
export type { KubeletService } from "./service.ts";
export { createKubeletService } from "./service.ts";
export type { FenceKernel } from "./fence/contract.ts";
