// The public API of the pod network service.
export { createPodNetworkService } from "./service.ts";
export { Witness } from "./fence/witness.ts";
