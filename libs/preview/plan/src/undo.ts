// Turns the steps of an undo into a change that can be planned, so that a user sees their consequences before agreeing.
import { resourceId } from "@keelson/api";
import { isSecret } from "@keelson/history";
import type { UndoStep } from "@keelson/undo";
import type { AdmittedWrite, Change } from "./change.ts";
import { mergePatchBetween } from "./cluster/apply-patch.ts";

/** Returns the writes of the steps in their order. They have placeholders for the values of Secrets. */
export function changeOfUndo(steps: readonly UndoStep[]): Change {
  return { kind: "admitted", writes: steps.flatMap(writesOf) };
}

/** A volume is written without its claim's new UID, and the simulated controller binds the two by name. */
function writesOf(step: UndoStep): readonly AdmittedWrite[] {
  const { namespace, name } = step.ref;
  const target = { resource: resourceId(step.ref), namespace, name };
  const { before = {}, after = {} } = step.preview;
  if (step.action === "delete") return [{ target, isUndo: true }];
  if (step.action === "create") return [{ target, patch: isSecret(step.ref) ? after : step.body, isCreation: true }];
  if (step.replacement === undefined) return [{ target, patch: mergePatchBetween(before, after) }];
  return [{ target, propagation: step.replacement.propagationPolicy }, ...writesOf(step.replacement.creation)];
}
