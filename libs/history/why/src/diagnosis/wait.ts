// A problem as the history API returns it: a finding of the model, with the change behind it and the problems that it
// follows from.
import type { Reason } from "@keelson/findings";
import type { ObjectRef } from "@keelson/history";
import type { Verdict } from "./verdict.ts";

/** What kind of problem a wait is. */
export type WaitReason = Reason;

/** One problem of one object. */
export type Wait = Verdict & {
  readonly object: string;
  readonly ref: ObjectRef;
  readonly reason: WaitReason;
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
  /** What this problem depends on in turn. */
  readonly waits: readonly Wait[];
};

/** The waits of a tree, each after those that it depends on. */
export function rootsFirst(waits: readonly Wait[]): readonly Wait[] {
  return waits.flatMap((wait) => [...rootsFirst(wait.waits), wait]);
}

/** Whether the verdict names a cause or a suspect. */
export function namesChange({ change, suspects }: Verdict): boolean {
  return change !== undefined || suspects.length > 0;
}
