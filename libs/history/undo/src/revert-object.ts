// Takes back edits in the current version of an object: its values, and who owns them.
import {
  fieldAt,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  lastAppliedAnnotation,
  listAt,
  type ManagedFieldsEntry,
  revertManagers,
} from "@keelson/api";
import { type Edit, revert, type Reverted, withField } from "@keelson/history";
import type { ManagedEdit, UpdateStep } from "./plan.ts";
import { withoutServerFields } from "./restorable.ts";

const lastApplied = ["metadata", "annotations", lastAppliedAnnotation];

/** The edit between two stored versions. */
export function managedEdit({ before, after }: Edit): ManagedEdit {
  return {
    before: withoutServerFields(before),
    after: withoutServerFields(after),
    managers: { before: managersOf(before), after: managersOf(after) },
  };
}

/** `edits` are oldest first. */
export function revertObject(current: JsonObject, edits: readonly ManagedEdit[]): Reverted {
  const conflicts = new Set<string>();
  const object = edits.reduceRight((later, edit) => {
    const reverted = revert(later, [keepingLaterApply(edit, later)]);
    for (const path of reverted.conflicts) conflicts.add(path);
    return withRevertedManagers(later, reverted.object, edit);
  }, current);
  return { object, conflicts: [...conflicts] };
}

/** The step with its conflicts with `current` resolved in its favour. A field that changes once more is a new conflict. */
export function overwriting(step: UpdateStep, current: JsonObject): UpdateStep {
  return { ...step, edits: [managedEdit({ before: revertObject(current, step.edits).object, after: current })] };
}

/** Every `kubectl apply` rewrites this annotation, and the next one compares with it, so that of a later apply stays. */
function keepingLaterApply({ before, after }: Edit, current: JsonObject): Edit {
  const applied = fieldAt(after, ...lastApplied);
  const isAppliedSince = !jsonEqual(applied, fieldAt(current, ...lastApplied));
  return { before: isAppliedSince ? withField(before, lastApplied, applied) : before, after };
}

/** `reverted` with the field owners that it had before the edit. */
export function withRevertedManagers(
  current: JsonObject,
  reverted: JsonObject,
  edit: Omit<ManagedEdit, "after">,
): JsonObject {
  const { before = [], after = [] } = edit.managers ?? {};
  const entries = { before: entriesOf(before), after: entriesOf(after), current: entriesOf(managersOf(current)) };
  const managers = revertManagers(entries, { before: edit.before, current, reverted }) as JsonValue[];
  return withField(reverted, ["metadata", "managedFields"], managers.length === 0 ? undefined : managers);
}

export function managersOf(object: JsonObject): readonly JsonValue[] {
  return listAt(object, "metadata", "managedFields");
}

function entriesOf(managers: readonly JsonValue[]): readonly ManagedFieldsEntry[] {
  return managers as readonly ManagedFieldsEntry[];
}
