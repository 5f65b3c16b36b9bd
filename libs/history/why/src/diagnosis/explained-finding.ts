// A problem as the history API returns it: a finding of the model, with the change behind it and the problems that it
// follows from.
import type { Reason } from "@keelson/findings";
import type { ObjectRef } from "@keelson/history";
import type { Verdict } from "./verdict.ts";

/** One problem of one object. */
export type ExplainedFinding = Verdict & {
  readonly object: string;
  readonly ref: ObjectRef;
  readonly reason: Reason;
  /** `summary`, `detail` and `similar` as one text. */
  readonly message: string;
  /** What is wrong, as it would follow the object's name. */
  readonly summary: string;
  /** The words of the component that reported it; empty if there are none. */
  readonly detail: string;
  /** Further pods with the same problem. */
  readonly similar: number;
  /** When it began, in Unix milliseconds, if that is known. */
  readonly sinceMs: number | undefined;
  /** What this problem depends on in turn. `waits` is the name in the history API. */
  readonly waits: readonly ExplainedFinding[];
};

/** The findings of a tree, each after those that it depends on. */
export function rootsFirst(findings: readonly ExplainedFinding[]): readonly ExplainedFinding[] {
  return findings.flatMap((explained) => [...rootsFirst(explained.waits), explained]);
}

/** Whether the verdict names a cause or a suspect. */
export function namesChange({ change, suspects }: Verdict): boolean {
  return change !== undefined || suspects.length > 0;
}
