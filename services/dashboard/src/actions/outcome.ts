// Says how an action has ended, and how far it got. Pure.
import { remarksMax } from "../limits.ts";
import type { RunRecord } from "./record.ts";
import type { Run } from "./run.ts";

export type Ending = {
  /** `changed`: the cluster is no longer as the confirmed preview showed it. */
  readonly state: "done" | "stopped" | "changed" | "failed";
  /** What is not as intended. */
  readonly notes: readonly string[];
  /** The notes say what state the cluster was left in. */
  readonly isExplained?: boolean;
};

export type Outcome = Pick<Ending, "state" | "notes"> & {
  readonly summary: string;
  /** Of the first write, for undo. */
  readonly revision: number | undefined;
};

type Facts = {
  readonly run: Pick<Run, "accepted" | "unanswered" | "progress">;
  /** The number of steps in the plan. */
  readonly steps: number;
  readonly record: RunRecord;
};

const openings = {
  stopped: "Stopped.",
  changed: "The cluster has changed, so this was not carried out as shown.",
  failed: "This has failed.",
} as const;

export function outcomeOf({ state, notes, isExplained }: Ending, facts: Facts): Outcome {
  const more = notes.length - remarksMax;
  const extent = isExplained === true ? "" : ` ${extentOf(facts)}`;
  return {
    state,
    summary: state === "done" ? successOf(facts, notes.length > 0) : openings[state] + extent,
    notes: [...notes.slice(0, remarksMax), ...(more > 0 ? [`and ${more} more`] : [])],
    revision: typeof facts.record === "number" && isExplained !== true ? facts.record : undefined,
  };
}

/** A note says what is not as intended, so an outcome with notes is never called done. */
function successOf({ run, record }: Facts, hasNotes: boolean): string {
  if (run.accepted + run.unanswered === 0) return hasNotes ? "Nothing was changed:" : "Nothing had to change.";
  const how = record === undefined ? "" : record === "missed" ? ", and not recorded" : `, as revision ${record}`;
  return hasNotes ? `Applied${how}, but:` : `Done${how}.`;
}

function extentOf({ run: { accepted, unanswered, progress }, steps }: Facts): string {
  if (accepted + unanswered === 0) return "Nothing was changed.";
  const completed = progress.completed.length;
  return [
    ...(accepted > 0 ? [`${completed} of ${steps} ${steps === 1 ? "step" : "steps"} took effect.`] : []),
    ...(accepted > completed && completed < steps ? ["The next one may have begun."] : []),
    ...(unanswered > 0 ? ["A write got no answer, so it is not known whether it took effect."] : []),
  ].join(" ");
}
