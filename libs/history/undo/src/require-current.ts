// An undo is planned from the recording's present. If that is out of date, the plan cannot know what it would destroy.
import { AppError } from "@keelson/base";
import { builtinRef, describeGap, isCustom, type RecordingStatus, resourceName } from "@keelson/history";
import type { UndoPlan } from "./plan.ts";

/** Throws AppError `history.out-of-date`. The gap of a custom resource counts only if the plan could affect that. */
export function requireCurrent({ gaps, unrecorded }: RecordingStatus, { steps }: UndoPlan): void {
  const deletes = steps.some(({ action }) => action === "delete");
  // The plan itself accounts for what is not recorded at all.
  const matters = (name: string): boolean =>
    !unrecorded.some((one) => one.name === name) &&
    (deletes || !isCustom(builtinRef(name, "", "")) || steps.some(({ ref }) => resourceName(ref) === name));
  const gap = gaps.find(
    ({ untilMs, resources }) => untilMs === undefined && (resources.length === 0 || resources.some(matters)),
  );
  if (gap !== undefined)
    throw new AppError(
      "history.out-of-date",
      `an undo needs a recording that is up to date, and this has a gap ${describeGap(gap)}`,
    );
}
