// The outside world of the lifecycle commands. `@keelson/machine` implements it with files, systemd, gRPC and HTTP;
// the simulator implements it in memory. Failures are AppErrors.
import type { MachineFacts, Member, NodeFacts } from "./facts.ts";
import type { Generation } from "./generation.ts";
import type { Step } from "./plan.ts";
import type { MachineSettings } from "./settings.ts";

export type LockAttempt =
  | {
      readonly kind: "acquired";
      readonly release: () => Promise<void>;
      /** Asks the store whether this command still has the lock. A lock that cannot be lost needs no check. */
      readonly check?: () => Promise<"held" | "lost" | "no-quorum">;
    }
  | { readonly kind: "held"; readonly holder: string }
  | { readonly kind: "no-quorum" };

/** A store member that has answered. */
export type RunningStore = {
  readonly address: string;
  readonly kind: "control-plane" | "store-only" | "standby";
  readonly revision: number;
  readonly hasLeader: boolean;
};

export type Survey = {
  /** Addresses of other control planes whose store is running. */
  readonly runningControlPlanes: readonly string[];
  /** The members that have told their revision, with standbys and this machine's own. */
  readonly stores?: readonly RunningStore[];
  /** Also those of other clusters with the same CA. `cluster` is the ID that tells them apart. */
  readonly generations: readonly (Generation & { readonly cluster?: string })[];
};

export type LifecyclePorts = {
  readonly machine: () => Promise<MachineFacts>;
  /** Throws for a machine that cannot run with `settings`. `isInstalled`: its own files and ports are no obstacle. */
  readonly preflight: (settings: MachineSettings, isInstalled: boolean) => Promise<void>;
  /**
   * The cluster lock lets one command at a time change or restart members. It is a store lease, so it expires without
   * anyone's wall clock when its holder dies. The same `holder` gets it again at once. The steps that change
   * members fail once it is lost.
   */
  readonly tryLock: (holder: string) => Promise<LockAttempt>;
  readonly members: () => Promise<readonly Member[]>;
  readonly node: (name: string) => Promise<NodeFacts | undefined>;
  /** Tries the deletion as a dry run; undefined when it would succeed. */
  readonly nodeDeletionProblem: (name: string) => Promise<string | undefined>;
  /** Asks the machines at `addresses`, and all on the local networks. */
  readonly survey: (addresses: readonly string[]) => Promise<Survey>;
  readonly perform: (step: Step) => Promise<void>;
  readonly peerUrlOf: (address: string) => string;
  readonly newToken: () => string;
  readonly wallMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
  /** One line of progress. */
  readonly say: (text: string) => void;
};
