// What `why` concludes about one problem: a cause with its evidence, or else suspects.
import type { Change, IndexView } from "@keelson/history";

/**
 * `field`: the change set the field that is the problem. `error`: it set the field that the error names. The others:
 * that decision, made again without the change, has another result. `model` is the decision of `@keelson/findings`.
 */
export type EvidenceKind = "field" | "error" | "reference" | "scheduler" | "admission" | "selector" | "model";

export type Evidence = { readonly kind: EvidenceKind; readonly text: string };

/** What a suspect changed. `contributes`: the problem needs both this change and another one. */
export type SuspectReason =
  | "contributes"
  | "template"
  | "scale"
  | "configuration"
  | "permission"
  | "network"
  | "service"
  | "node"
  | "policy"
  | "storage"
  | "neighbor";

/** A change that may have caused a problem. */
export type Suspect = {
  readonly change: Change;
  readonly reason: SuspectReason;
  /** Why it is suspected. */
  readonly text: string;
  /** Little speaks for it, except that it changed something that the object depends on. */
  readonly isWeak?: boolean;
  /** The proof that it broke a Service which the pod calls. That the pod fails for this reason is not proved. */
  readonly evidence?: Evidence;
};

/** The part of the past in which the cause may lie, and which the history does not have. */
export type Unseen = {
  /** When the history begins, in Unix milliseconds. */
  readonly untilMs: number;
  /** Whether the problem had begun by then. Otherwise it may follow from an earlier change all the same. */
  readonly hasBegun: boolean;
};

/** The creation of the last pod that worked. `revision` is 0 if that is older than the history. */
export type HealthyMoment = { readonly pod: string; readonly revision: number; readonly atMs: number };

export type Verdict = {
  /** The cause. It is set only together with `evidence`. */
  readonly change: Change | undefined;
  readonly evidence: Evidence | undefined;
  /** The likeliest first. Empty if there is a cause. */
  readonly suspects: readonly Suspect[];
  readonly lastHealthy: HealthyMoment | undefined;
  /** Set if there is no cause, and changes that could be the cause are older than the history. */
  readonly unseen?: Unseen;
};

export const noVerdict: Verdict = { change: undefined, evidence: undefined, suspects: [], lastHealthy: undefined };

export function causedBy(change: Change | undefined, evidence: Evidence): Verdict {
  return change === undefined ? noVerdict : { ...noVerdict, change, evidence };
}

/** Adds `unseen` to a verdict that may lack its cause because the history begins too late. */
export function withUnseen<Own extends Verdict>(index: IndexView, verdict: Own, sinceMs: number | undefined): Own {
  const { compacted, oldestTimeMs: untilMs } = index;
  const { change, suspects, lastHealthy } = verdict;
  if (compacted === 0 || untilMs === undefined || change !== undefined || (lastHealthy?.revision ?? 0) > 0)
    return verdict;
  const hasBegun = sinceMs !== undefined && sinceMs < untilMs;
  const isOpen = hasBegun || lastHealthy !== undefined || suspects.every(({ isWeak }) => isWeak === true);
  return isOpen ? { ...verdict, unseen: { untilMs, hasBegun } } : verdict;
}
