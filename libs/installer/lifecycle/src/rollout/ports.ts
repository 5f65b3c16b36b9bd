// The outside world of a rollout's coordinator. Failures are AppErrors.
import type { LifecyclePorts } from "../ports.ts";
import type { ClusterStep, ListedMachine } from "./plan-rollout.ts";
import type { MachineState, ChangeRequest, Rollout, Target } from "./rollout.ts";

/** `tryLock` takes a lock of its own, which lets one coordinator run at a time. Each machine takes the cluster lock. */
export type RolloutPorts = Pick<LifecyclePorts, "tryLock" | "members" | "newToken" | "sleep" | "say"> & {
  /** The one that is unfinished. */
  readonly storedRollout: () => Promise<Rollout | undefined>;
  /** All store members and all Nodes. */
  readonly machines: () => Promise<readonly ListedMachine[]>;
  readonly inspect: (machine: Target, request: ChangeRequest) => Promise<MachineState>;
  /** Resolves when the machine's job has started. Rejected while it has another. */
  readonly start: (machine: Target, request: ChangeRequest, attempt: string) => Promise<void>;
  readonly perform: (step: ClusterStep, request: ChangeRequest) => Promise<void>;
  readonly monotonicMs: () => number;
};
