// The pod workers' interface to resource claims. Both methods may wait for a driver, and throw AppError.
import type { Container, Pod } from "@keelson/api";

export interface PodClaims {
  /** Has the drivers prepare the pod's claims. Idempotent. */
  prepare(pod: Pod): Promise<void>;
  /** The CDI names of the container's devices. It prepares the claims again if the kubelet has restarted. */
  cdiDevices(pod: Pod, container: Container): Promise<readonly string[]>;
}

/** Simulated nodes have no drivers, and run pods as if their devices were there. */
export const simulatedClaims: PodClaims = { prepare: () => Promise.resolve(), cdiDevices: () => Promise.resolve([]) };
