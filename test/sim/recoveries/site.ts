// What the judge of recoveries needs of the machines that run a store. `sim-site.ts` has simulated ones, and
// `process-site.ts` real processes.
import type { Clock, RpcChannel, RpcClient } from "@keelson/ports";

/** Machines are numbered from 1. Each has one data directory and keeps its addresses. */
export const machineNumbers: readonly number[] = [1, 2, 3, 4, 5, 6];

export type RecoveryFlag = "force-new-cluster" | "take-over";

/** The flags that stay in a member's unit file. */
export type Launch = { readonly cluster: readonly number[]; readonly state: "new" | "existing" };

/** Why a command failed, or a member ended itself. */
export type Failure = { readonly code: string; readonly message: string };

export type RestoreRequest = {
  /** As `saveSnapshot` returned it. */
  readonly snapshot: string;
  readonly cluster: readonly number[];
  /** `--bump-revision`. With 0, `--mark-compacted=false` is given too. */
  readonly bumpRevision?: number | undefined;
};

export type RestoreResult = { readonly failure?: Failure };

export interface Site {
  readonly clock: Clock;
  readonly rpcClient: RpcClient;
  /** About the longest time that a recovery takes. An interruption comes within it. */
  readonly recoveryMs: number;
  endpoint(machine: number): string;
  peerUrl(machine: number): string;
  channel(machine: number): RpcChannel;
  start(machine: number, launch: Launch, flag?: RecoveryFlag): void;
  /** Sets a machine's clock far behind, or corrects it. Real processes share the host's clock, and lack this. */
  setClock?(machine: number, isRight: boolean): void;
  /** True from `start` until `powerOff`, unless the member has ended itself. */
  isRunning(machine: number): boolean;
  /** Set if the member has ended itself since its last start. */
  failureOf(machine: number): Failure | undefined;
  powerOff(machine: number): Promise<void>;
  /** Powers the machine off, and empties its data directory. */
  wipe(machine: number): Promise<void>;
  /** Keeps the bytes of a snapshot somewhere safe, and returns their name. */
  saveSnapshot(bytes: Uint8Array): Promise<string>;
  /** `keelson store snapshot restore` on a machine that is off. */
  restore(machine: number, request: RestoreRequest): Promise<RestoreResult>;
}

export function sleep({ clock }: Pick<Site, "clock">, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.after(ms, resolve));
}
