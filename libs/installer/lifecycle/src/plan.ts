// A plan is data: the steps of a command, and those that take them back. Every step can be repeated.
import type { Release } from "./release.ts";
import type { RollbackPoint } from "./rollout/rollout.ts";
import type { MachineSettings, Operation } from "./settings.ts";

export type MachineStep =
  | { readonly kind: "save-settings"; readonly settings: MachineSettings }
  /** Saves settings with an operation that runs nothing, if the disk has room: a full one must not block a clean-up. */
  | { readonly kind: "disable"; readonly settings: MachineSettings }
  /** Copies the machine's certificates and kubeconfig files, for `roll-back`. */
  | { readonly kind: "checkpoint"; readonly name: string }
  | { readonly kind: "discard-checkpoint"; readonly name: string }
  /** Puts back the files, the store and, last, the settings from before the operation. */
  | { readonly kind: "roll-back"; readonly operation: Operation }
  /** Installs the keys that came with the command, and issues this machine's certificates. */
  | { readonly kind: "write-credentials"; readonly settings: MachineSettings }
  /** Writes the files that flags name and that came with the command. It keeps those that it replaces. */
  | { readonly kind: "install-files" }
  | { readonly kind: "put-back-files" }
  /** Builds a store directory beside the one in use. */
  | { readonly kind: "stage-store"; readonly from: "backup" | "own-data"; readonly settings: MachineSettings }
  | { readonly kind: "discard-staged-store" }
  /** Moves the store in use into the checkpoint and the staged one into its place, and forgets the other machines. */
  | { readonly kind: "activate-staged-store"; readonly checkpoint: string }
  | { readonly kind: "discard-store" }
  | { readonly kind: "start" }
  | { readonly kind: "stop" }
  /** Stops and starts the processes with the selected release. Containers keep running. */
  | { readonly kind: "restart" }
  /** `except`: names of processes. */
  | { readonly kind: "await-processes"; readonly except?: readonly string[] }
  /** Fails if a process exits within `ms`, or is no longer ready then. */
  | { readonly kind: "hold-steady"; readonly ms: number; readonly except?: readonly string[] }
  /** The agent starts with `candidate` for as long as this command lives, and otherwise with `current`. */
  | { readonly kind: "select-release"; readonly current: Release; readonly candidate?: Release }
  | { readonly kind: "save-rollback-point"; readonly point: RollbackPoint }
  /** `id`: of the rollout. Unless `command` leaves the machine up, the plan ends here with its process. */
  | { readonly kind: "reboot"; readonly id: string; readonly command: string | undefined }
  /** Removes containers, service and files; the settings go last. */
  | { readonly kind: "wipe" };

export type StoreStep =
  /** As a learner that is promoted when it has caught up, as a voter in place of the member `replaces`, or as a replica. */
  | {
      readonly kind: "add-member";
      readonly address: string;
      readonly replaces: string | undefined;
      readonly isReplica?: boolean;
    }
  /** The member at `address`, if there is one and its ID is not `except`. */
  | { readonly kind: "remove-member"; readonly address: string; readonly except?: string | undefined }
  /** A replica gets no vote, and only has to have published its name. */
  | { readonly kind: "await-voter"; readonly address: string };

export type ApiStep =
  | { readonly kind: "await-api" }
  /** Gives the Node its role, and the machine's admin.conf its rights. */
  | { readonly kind: "label-control-plane"; readonly name: string }
  | { readonly kind: "await-node-ready"; readonly name: string }
  | { readonly kind: "delete-node"; readonly name: string }
  /** `formerFloatingIp`: the ingress no longer answers there. */
  | { readonly kind: "publish-settings"; readonly settings: MachineSettings; readonly formerFloatingIp?: string }
  /** All that joining machines need: settings, a token, its rights, the CA and the encrypted keys. */
  | { readonly kind: "publish-join-objects"; readonly settings: MachineSettings }
  /** Tells every Node where the control plane is now. */
  | { readonly kind: "notify-nodes" };

export type Step = MachineStep | StoreStep | ApiStep;

export type Plan = {
  /** Run first. One that fails leaves the machine as it found it. */
  readonly prepare?: readonly Step[];
  readonly steps: readonly Step[];
  /** Run when one of `steps` fails. */
  readonly undo?: readonly Step[];
  /**
   * The store is observed again just before a `restart` among `steps`. If that is no longer safe, these steps run instead of
   * `undo`, and restart nothing. Without them, the way on is to repeat the command.
   */
  readonly cancel?: readonly Step[];
  /** Run after `steps`, when there is no way back. */
  readonly finish?: readonly Step[];
  /** For the operator, once the plan has run. */
  readonly notes?: readonly string[];
};

export type Rejection = { readonly code: string; readonly reason: string };

export function reject(code: string, reason: string): Rejection {
  return { code, reason };
}

export function save(settings: MachineSettings, operation?: Operation): Step {
  return { kind: "save-settings", settings: operation === undefined ? settings : { ...settings, operation } };
}

/** Takes a machine back to before `operation`. If that is interrupted, the agent runs nothing until it is repeated. */
export function rollBack(settings: MachineSettings, operation: Operation): readonly Step[] {
  return [...shutDown(settings, operation), { kind: "roll-back", operation }];
}

/** Stops the machine's processes, also for the next boot. */
export function shutDown(settings: MachineSettings, operation: Operation): readonly Step[] {
  return [
    { kind: "disable", settings: { ...settings, operation: { ...operation, run: "nothing" } } },
    { kind: "stop" },
  ];
}
