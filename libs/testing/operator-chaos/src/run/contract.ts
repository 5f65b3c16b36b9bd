// What the search asks of a run, and what it gets back.
import type { Difference } from "../compare/differences.ts";
import type { Expectation } from "../compare/expectation.ts";
import type { Snapshot } from "../compare/snapshot.ts";
import type { Fault } from "../faults/fault.ts";
import type { Profile } from "../faults/plan.ts";

export type ObserveOptions = {
  readonly lastStep: number;
  /** The quiet after which a step's state is final. */
  readonly settleMs: number;
  /** The same for `lastStep`. */
  readonly lastSettleMs: number;
};

/** An undisturbed run. */
export type Observation = {
  /** By step. */
  readonly snapshots: readonly Snapshot[];
  readonly profile: Profile;
  /** The longest quiet that a change ended. */
  readonly longestPauseMs: number;
};

export type DisturbOptions = {
  readonly faults: readonly Fault[];
  /** By step. The run ends after the last of them. */
  readonly expectations: readonly Expectation[];
  /** The quiet that shows that the operator has reacted to a restart or to held events. */
  readonly reactionMs: number;
  /** The quiet after which a difference counts. */
  readonly patienceMs: number;
  /** Whether the run also waits for a retry that the operator has announced for a later time. */
  readonly awaitsRetries?: boolean;
  /** The run waits no longer for differences that have been reported already. */
  readonly isKnown?: (differences: readonly Difference[]) => boolean;
  readonly isIgnored: (difference: Difference) => boolean;
};

/** A write of the operator, or a read that a fault changed. */
export type Request = {
  readonly step: number;
  readonly verb: string;
  /** `deployments.apps default/web`, and the subresource. */
  readonly object: string;
  /** The HTTP status that the operator got; 0 if it was killed first. */
  readonly code: number;
  /** Absent if it changed nothing. */
  readonly revision?: number;
  readonly fields: readonly string[];
  readonly fault?: string;
};

export type Failure = {
  readonly step: number;
  readonly differences: readonly Difference[];
  readonly snapshot: Snapshot;
};

/** A run with faults. */
export type Outcome = {
  /** The faults that had an effect, in order. */
  readonly injected: readonly Fault[];
  readonly failure: Failure | undefined;
  /** Why it has no verdict: a step failed that may have depended on the events that were held. */
  readonly abandoned: string | undefined;
  readonly longestPauseMs: number;
  readonly requests: readonly Request[];
  /** How the operator ended, each time that it did so by itself. */
  readonly exits: readonly string[];
};

export type SavedFiles = { readonly history: string; readonly log: string };

/** One test cluster. It makes one run at a time. */
export interface Runner {
  observe(options: ObserveOptions): Promise<Observation>;
  disturb(options: DisturbOptions): Promise<Outcome>;
  /** The history and the operator's log of the last run. */
  save(directory: string): Promise<SavedFiles>;
}
