// Collects the steps, conflicts and notes of an undo, one object at a time.
import { jsonEqual, type JsonObject } from "@keelson/api";
import { AppError } from "@keelson/base";
import { type Change, plainRef, tidy } from "../change.ts";
import { type Edit, revert } from "../diff/revert.ts";
import { controllerReference, isTerminating, listAt, textAt, withField, withoutFields } from "../json.ts";
import { undoObjectsMax } from "../limits.ts";
import { builtinRef, displayName, isResource, keyOfRef, type ObjectRef } from "../object-ref.ts";
import { uidOf } from "../owners.ts";
import { hideSecretValues, isForgotten, isSecret, type Versions } from "../presentation.ts";
import type { Reader } from "../reader.ts";
import type { Conflict, Remark, UndoPlan, UndoStep } from "./plan.ts";
import {
  bodyOf,
  hasFinished,
  isDefaultAccount,
  rankOf,
  withoutAllocations,
  withoutServerFields,
} from "./restorable.ts";

export class Planner {
  readonly #reader: Reader;
  readonly #steps = new Map<string, UndoStep>();
  readonly #conflicts: Conflict[] = [];
  readonly #notes: Remark[] = [];

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  note(ref: ObjectRef, message: string): void {
    this.#notes.push({ object: displayName(ref), message });
  }

  conflict(ref: ObjectRef, message: string, { isForceable }: { readonly isForceable: boolean }): void {
    this.#conflicts.push({ object: displayName(ref), message, isForceable });
  }

  /** Creates a deleted object again. */
  async create(ref: ObjectRef, stored: JsonObject): Promise<void> {
    if (this.#steps.has(keyOfRef(ref))) return;
    if (hasFinished(ref, stored)) return this.note(ref, "had finished, and is not run again");
    const current = await this.#reader.get(ref);
    if (isTerminating(current))
      return this.conflict(ref, "is still being deleted: try again when it is gone", { isForceable: false });
    if (current !== undefined) return this.note(ref, "exists again, and is left as it is");
    if (!(await this.#hasContents(ref, [stored]))) return;
    const body = await this.#withVolume(ref, bodyOf(ref, stored));
    const fallback = withoutAllocations(ref, body);
    this.#add({
      ...targetOf(ref, stored, { before: undefined, after: body }),
      action: "create",
      body,
      ...(fallback && { fallback }),
      formerUid: uidOf(stored),
      owners: listAt(stored, "metadata", "ownerReferences"),
      mayExist: isDefaultAccount(ref),
    });
  }

  /** Reverts `edits`, which are oldest first. */
  async update(ref: ObjectRef, stored: readonly Edit[]): Promise<void> {
    const current = await this.#reader.get(ref);
    if (current === undefined) return this.conflict(ref, "has been deleted since", { isForceable: false });
    if (
      !(await this.#hasContents(
        ref,
        stored.flatMap(({ before, after }) => [before, after]),
      ))
    )
      return;
    const edits = stored.map(({ before, after }) => ({
      before: withoutServerFields(before),
      after: withoutServerFields(after),
    }));
    const { object, conflicts } = revert(current, edits);
    if (jsonEqual(object, current)) return;
    const visible = conflicts.filter((path) => !isBookkeepingConflict(path));
    if (visible.length > 0) {
      const last = this.#reader.index.changesOf(keyOfRef(ref)).find((row) => !row.isStatus && !row.isByComponent);
      const by = last === undefined ? "" : ` (the last change is revision ${last.revision}, by ${last.user})`;
      this.conflict(ref, `${visible.join(", ")} changed again since${by}`, { isForceable: true });
    }
    const controller = controllerReference(current);
    if (controller !== undefined) this.note(ref, `its ${textAt(controller, "kind")} may change it back`);
    this.#add({ ...targetOf(ref, current, { before: current, after: object }), action: "update", edits });
  }

  delete(ref: ObjectRef, current: JsonObject): void {
    if (isTerminating(current)) return;
    if (isResource(ref, "persistentvolumeclaims") && textAt(current, "spec", "volumeName") !== "")
      this.note(ref, "deleting it also deletes its data, unless the reclaim policy of its volume is Retain");
    this.#add({
      ...targetOf(ref, current, { before: current, after: undefined }),
      action: "delete",
      uid: uidOf(current),
    });
  }

  finish(reason: string, changes: readonly Change[]): UndoPlan {
    const [deletions, others] = [true, false].map((isDeletion) =>
      [...this.#steps.values()]
        .filter(({ action }) => (action === "delete") === isDeletion)
        .sort((a, b) => rankOf(a.ref) - rankOf(b.ref)),
    );
    const steps = [...(others ?? []), ...(deletions ?? []).reverse()];
    return { reason, changes, steps, conflicts: this.#conflicts, notes: this.#notes };
  }

  #add(step: UndoStep): void {
    this.#steps.set(keyOfRef(step.ref), step);
    if (this.#steps.size > undoObjectsMax) throw tooLarge();
  }

  /** False, with a conflict, if the earlier versions cannot be given to the caller. */
  async #hasContents(ref: ObjectRef, versions: readonly JsonObject[]): Promise<boolean> {
    const problem = versions.some(isForgotten)
      ? "its earlier contents were erased with keelson forget"
      : versions.some((version) => textAt(version, "apiVersion") === "")
        ? "its earlier contents cannot be decrypted or decoded"
        : (await this.#reader.maySeeValues(ref))
          ? undefined
          : "reading its earlier values needs the verb list on it";
    if (problem !== undefined) this.conflict(ref, problem, { isForceable: false });
    return problem === undefined;
  }

  /** A claim gets its volume back if that was retained, and otherwise a new one. */
  async #withVolume(ref: ObjectRef, body: JsonObject): Promise<JsonObject> {
    if (isResource(ref, "persistentvolumes") && textAt(body, "spec", "persistentVolumeReclaimPolicy") === "Delete")
      this.note(ref, "its reclaim policy is Delete, so its data may be gone");
    const name = isResource(ref, "persistentvolumeclaims") ? textAt(body, "spec", "volumeName") : "";
    if (name === "") return body;
    const volumeRef = builtinRef("persistentvolumes", "", name);
    const volume = await this.#reader.get(volumeRef);
    const isRetained =
      textAt(volume, "spec", "persistentVolumeReclaimPolicy") === "Retain" &&
      textAt(volume, "spec", "claimRef", "namespace") === ref.namespace &&
      textAt(volume, "spec", "claimRef", "name") === ref.name;
    if (volume !== undefined && isRetained) {
      const reserved = withoutFields(volume, [
        ["spec", "claimRef", "uid"],
        ["spec", "claimRef", "resourceVersion"],
      ]);
      await this.update(volumeRef, [{ before: reserved, after: volume }]);
      return body;
    }
    const isKnown = await this.#reader.mayRead(volumeRef);
    const fate = isKnown
      ? "the data of its volume is gone"
      : "you may not read its volume, so it cannot be bound again";
    this.note(ref, `${fate}: the claim comes back with a new, empty volume`);
    return withField(body, ["spec", "volumeName"], undefined);
  }
}

export function tooLarge(): AppError {
  return new AppError("history.too-large", `an undo can change at most ${undoObjectsMax} objects: undo them in parts`);
}

/** Every `kubectl apply` rewrites this annotation, whichever field it changes. */
export function isBookkeepingConflict(path: string): boolean {
  return path.endsWith('["kubectl.kubernetes.io/last-applied-configuration"]');
}

function targetOf(ref: ObjectRef, object: JsonObject, versions: Versions) {
  const preview = tidy(isSecret(ref) ? hideSecretValues(versions) : versions, { hasStatus: false });
  return { object: displayName(ref), ref: plainRef(ref), apiVersion: textAt(object, "apiVersion"), preview };
}
