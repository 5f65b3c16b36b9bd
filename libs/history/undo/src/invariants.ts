// What must hold for the steps of an undo to destroy nothing that they do not name. The server asserts it of each plan that it
// makes, and the client again before its first write.
import { listAt, textAt } from "@keelson/api";
import { assert } from "@keelson/base";
import { isResource, uidOf } from "@keelson/history";
import { mayBeReplaced } from "./earlier-object.ts";
import type { CreateStep, UndoStep } from "./plan.ts";

/** Asserts the invariants of steps that are in their final order. */
export function assertSafeSteps(steps: readonly UndoStep[]): void {
  let hasDeleted = false;
  for (const step of steps) {
    const { object } = step;
    if (step.action === "delete") {
      assert(step.uid !== "", "a deletion names the UID, so that it spares a later object of that name", { object });
      hasDeleted = true;
      continue;
    }
    assert(!hasDeleted, "deletions come last, so that a write that fails has destroyed nothing", { object });
    assert(
      step.claimUid === undefined || isResource(step.ref, "persistentvolumes"),
      "only a volume is bound to a claim",
      { object },
    );
    if (step.action === "create") assertSafeCreation(step);
    else if (step.replacement !== undefined) {
      assert(mayBeReplaced(step.ref), "what holds data or other objects is never deleted to change a field", {
        object,
      });
      assert((step.uid ?? "") !== "", "a replacement names the UID that it deletes", { object });
      assertSafeCreation(step.replacement.creation);
    }
  }
}

function assertSafeCreation({ object, body, owners }: CreateStep): void {
  const absent = new Set(owners.map((owner) => textAt(owner, "uid")));
  const namesAbsentOwner = listAt(body, "metadata", "ownerReferences").some((owner) =>
    absent.has(textAt(owner, "uid")),
  );
  assert(!namesAbsentOwner, "a new object names no owner that is gone, or the garbage collector deletes it", {
    object,
  });
  assert(uidOf(body) === "", "a new object does not have the UID of the deleted one", { object });
}
