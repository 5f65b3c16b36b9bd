// The public API of the pod network service.
export { createPodNetworkService } from "./service.ts";
export { Witness, type WitnessKernel } from "./fence/witness.ts";
