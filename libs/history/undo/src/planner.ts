// Collects the steps, conflicts and notes of an undo, one object at a time.
import {
  controllerReference,
  fieldAt,
  isTerminating,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  listAt,
  textAt,
} from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  builtinRef,
  displayName,
  type Edit,
  type Found,
  hideSensitive,
  isResource,
  keyOfRef,
  lacksValues,
  lostText,
  type ObjectRef,
  oldSecretsPermission,
  ownerOf,
  plainRef,
  type Reader,
  tidy,
  uidOf,
  undoObjectsMax,
  type Versions,
  whyLost,
  withField,
} from "@keelson/history";
import type { Conflict, CreateStep, Links, Note, NoteType, Replacement, UndoStep, UpdateStep } from "./plan.ts";
import { isRetained, withRetain } from "./reclaim-policy.ts";
import { bodyOf, hasFinished, isDefaultAccount, isSnapshot, progressOf, withoutAllocations } from "./restorable.ts";
import { managedEdit, managersOf, revertObject, withRevertedManagers } from "./revert-object.ts";

/** A step, and the object before and after it. */
export type Planned = Versions & {
  readonly step: UndoStep;
  /** Runs before the other steps. */
  readonly isEarly?: boolean | undefined;
};

/** `isEarly` and the step's own optional fields. */
export type StepOptions = Pick<UpdateStep, "why" | "reclaimPolicy" | "progress" | keyof Links> &
  Pick<Planned, "isEarly">;

/** A deleted object, and the one that has its name now. It `isNamed` if the command itself deleted it. */
export type TakenName = {
  readonly ref: ObjectRef;
  readonly former: JsonObject;
  readonly current: JsonObject;
  readonly isNamed: boolean;
};

const ownersPath = ["metadata", "ownerReferences"];

export class Planner {
  readonly reader: Reader;
  planned: Planned[] = [];
  conflicts: Conflict[] = [];
  notes: Note[] = [];
  /** The deleted claims to restore, by key. They are planned last, together with their volumes. */
  readonly claims = new Map<string, Found>();
  /** The deleted snapshots and their contents, by key. They are planned last too. */
  readonly snapshots = new Map<string, Found>();
  /** The other deleted objects whose names are taken, by key. */
  readonly takenNames = new Map<string, TakenName>();
  /** The UID of the object that now stands for a deleted one, by the UID of that. */
  readonly successors = new Map<string, string>();
  readonly #restored = new Set<string>();

  constructor(reader: Reader) {
    this.reader = reader;
  }

  note(ref: ObjectRef, type: NoteType, message: string): void {
    this.notes.push({ object: displayName(ref), ref: plainRef(ref), type, message });
  }

  conflict(ref: ObjectRef, message: string, { isForceable }: { readonly isForceable: boolean }): void {
    this.conflicts.push({ object: displayName(ref), ref: plainRef(ref), message, isForceable });
  }

  hasConflict(ref: ObjectRef): boolean {
    return this.conflicts.some((one) => isSameRef(one.ref, ref));
  }

  /** The object's last step. */
  plannedFor(ref: ObjectRef): Planned | undefined {
    return this.planned.findLast(({ step }) => isSameRef(step.ref, ref));
  }

  /** Forgets all that was planned or said about these objects. */
  discard(isDiscarded: (ref: ObjectRef) => boolean): void {
    this.planned = this.planned.filter(({ step }) => !isDiscarded(step.ref));
    this.conflicts = this.conflicts.filter(({ ref }) => !isDiscarded(ref));
    this.notes = this.notes.filter(({ ref }) => !isDiscarded(ref));
    for (const deferred of [this.claims, this.snapshots, this.takenNames])
      for (const [key, { ref }] of deferred) if (isDiscarded(ref)) deferred.delete(key);
  }

  /** Forgets all that was planned or said about this object. */
  cancel(ref: ObjectRef): void {
    this.planned = this.planned.filter(({ step }) => !isSameRef(step.ref, ref));
    this.conflicts = this.conflicts.filter((one) => !isSameRef(one.ref, ref));
    this.notes = this.notes.filter((one) => !isSameRef(one.ref, ref));
  }

  /** Brings a deleted object back, unless its name is taken. It `isNamed` if the command itself deleted it. */
  async restore(ref: ObjectRef, stored: JsonObject, { isNamed = false } = {}): Promise<void> {
    const key = keyOfRef(ref);
    if (this.#restored.has(key)) return;
    this.#restored.add(key);
    if (hasFinished(ref, stored)) return this.note(ref, "finished", "had finished, and is not run again");
    if ((isResource(ref, "persistentvolumeclaims") || isSnapshot(ref)) && whyLost(stored) === undefined) {
      (isSnapshot(ref) ? this.snapshots : this.claims).set(key, { ref, object: stored });
      return;
    }
    const current = await this.reader.get(ref);
    if (current === undefined && (await this.#wouldBeReclaimed(ref, stored)))
      return this.create(ref, withRetain(stored), {
        why: "it is retained, because without its claim its data would be deleted",
      });
    if (current === undefined) return this.create(ref, stored);
    if (!isTerminating(current)) {
      this.takenNames.set(key, { ref, former: stored, current, isNamed });
      this.successors.set(uidOf(stored), uidOf(current));
      return;
    }
    const isBound = isResource(ref, "persistentvolumes") && textAt(current, "status", "phase") === "Bound";
    const message = isBound
      ? "stays Terminating, with its data, until its claim is deleted; a deletion cannot be cancelled"
      : "is still being deleted: try again when it is gone";
    this.conflict(ref, message, { isForceable: false });
  }

  /** Creates an object from a stored version. */
  async create(ref: ObjectRef, stored: JsonObject, { isEarly, ...more }: StepOptions = {}): Promise<void> {
    if (!(await this.#hasContents(ref, [stored]))) return;
    const step = await this.#creationOf(ref, stored, more);
    this.#add({ step, before: undefined, after: step.body, isEarly });
  }

  /** Turns the object's planned update into its deletion, and its creation from `stored`. */
  async replace(
    ref: ObjectRef,
    stored: JsonObject,
    { propagationPolicy, why }: Pick<Replacement, "propagationPolicy"> & { readonly why: string },
  ): Promise<void> {
    const replacement = { propagationPolicy, creation: await this.#creationOf(ref, stored, {}) };
    this.planned = this.planned.map((planned) => {
      const { step } = planned;
      return step.action === "update" && isSameRef(step.ref, ref)
        ? { ...planned, step: { ...step, why, replacement } }
        : planned;
    });
  }

  async #creationOf(ref: ObjectRef, stored: JsonObject, more: Omit<StepOptions, "isEarly">): Promise<CreateStep> {
    const references = listAt(stored, ...ownersPath);
    const owners = await this.absentOwners(ref, references);
    const values = withOwners(
      bodyOf(ref, stored),
      references.filter((one) => !owners.includes(one)),
    );
    const body = withRevertedManagers({}, values, {
      before: stored,
      managers: { before: managersOf(stored), after: [] },
    });
    const [fallback, progress] = [withoutAllocations(ref, body), progressOf(ref, stored)];
    return {
      ...targetOf(ref, stored, { before: undefined, after: body }),
      ...more,
      action: "create",
      body,
      ...(fallback && { fallback }),
      ...(progress && { progress }),
      formerUid: uidOf(stored),
      owners,
      ...(owners.length > 0 && { ownerManagers: managersOf(stored) }),
      mayExist: isDefaultAccount(ref),
    };
  }

  /** True for a volume that a provisioner would delete as soon as it exists again, because its claim is gone. */
  async #wouldBeReclaimed(ref: ObjectRef, volume: JsonObject): Promise<boolean> {
    const claimRef = (field: string): string => textAt(volume, "spec", "claimRef", field);
    if (!isResource(ref, "persistentvolumes") || isRetained(volume) || claimRef("uid") === "") return false;
    const claim = await this.reader.get(builtinRef("persistentvolumeclaims", claimRef("namespace"), claimRef("name")));
    return uidOf(claim) !== claimRef("uid") || isTerminating(claim);
  }

  /** Reverts `edits`, which are oldest first. */
  async update(ref: ObjectRef, stored: readonly Edit[]): Promise<void> {
    const current = await this.reader.get(ref);
    if (current === undefined) return this.conflict(ref, "has been deleted since", { isForceable: false });
    const versions = stored.flatMap(({ before, after }) => [before, after]);
    if (stored[0] === undefined || !(await this.#hasContents(ref, versions))) return;
    const first = stored[0].before;
    // A reference to an owner that is gone would make the garbage collector delete the object.
    const present = new Set(listAt(current, ...ownersPath).map(uidIn));
    const returning = versions.flatMap((one) => listAt(one, ...ownersPath)).filter((one) => !present.has(uidIn(one)));
    const absent = new Set((await this.absentOwners(ref, returning)).map(uidIn));
    const pruned = (object: JsonObject): JsonObject =>
      withOwners(
        object,
        listAt(object, ...ownersPath).filter((one) => !absent.has(uidIn(one))),
      );
    const edits = stored.map(({ before, after }) => managedEdit({ before: pruned(before), after: pruned(after) }));
    const kept = new Set(listAt(versions.at(-1), ...ownersPath).map(uidIn));
    const owners = listAt(first, ...ownersPath).filter((one) => absent.has(uidIn(one)) && !kept.has(uidIn(one)));
    const { object, conflicts } = revertObject(current, edits);
    if (jsonEqual(object, current) && owners.length === 0) return;
    if (uidOf(current) !== uidOf(versions.at(-1)))
      this.conflict(ref, `was deleted, and this is another object of its name${await this.lastChange(ref)}`, {
        isForceable: true,
      });
    else if (conflicts.length > 0)
      this.conflict(ref, `${conflicts.join(", ")} changed again since${await this.lastChange(ref)}`, {
        isForceable: true,
      });
    const controller = controllerReference(current);
    if (controller !== undefined && !jsonEqual(object, current))
      this.note(ref, "may-change-back", `its ${textAt(controller, "kind")} may change it back`);
    const step: UpdateStep = {
      ...targetOf(ref, current, {
        before: current,
        after: withOwners(object, [...listAt(object, ...ownersPath), ...owners]),
      }),
      action: "update",
      edits,
      uid: uidOf(current),
      ...(owners.length > 0 && { owners, ownerManagers: managersOf(first) }),
    };
    this.#add({ step, before: current, after: object });
  }

  /** Changes an object in a way that is not a return to one of its versions. */
  change(ref: ObjectRef, { from, to }: Record<"from" | "to", JsonObject>, { isEarly, ...more }: StepOptions): void {
    const step: UpdateStep = {
      ...targetOf(ref, from, { before: from, after: to }),
      ...more,
      action: "update",
      edits: [managedEdit({ before: to, after: from })],
      uid: uidOf(from),
    };
    this.#add({ step, before: from, after: to, isEarly });
  }

  delete(ref: ObjectRef, current: JsonObject, more: Pick<StepOptions, "why"> = {}): void {
    if (isTerminating(current)) return;
    const versions = { before: current, after: undefined };
    this.#add({
      step: { ...targetOf(ref, current, versions), ...more, action: "delete", uid: uidOf(current) },
      ...versions,
    });
  }

  /** ` (the last change is revision 9, by ada)`, or nothing. */
  async lastChange(ref: ObjectRef): Promise<string> {
    const row = this.reader.changesOf(keyOfRef(ref)).find((one) => !one.isStatus && !one.isByComponent);
    const [last] = await this.reader.load(row === undefined ? [] : [row]);
    return last === undefined ? "" : ` (the last change is revision ${last.row.revision}, by ${last.row.user})`;
  }

  #add(planned: Planned): void {
    if (this.planned.push(planned) > undoObjectsMax) throw tooLarge();
  }

  /** The references whose owner is gone, is going, or may not be read. */
  async absentOwners(ref: ObjectRef, references: readonly JsonValue[]): Promise<JsonValue[]> {
    const absent: JsonValue[] = [];
    for (const reference of references) {
      const owner = referredBy(this.reader, ref, reference);
      const current = owner && (await this.reader.get(owner));
      if (current === undefined || isTerminating(current) || uidOf(current) !== uidIn(reference))
        absent.push(reference);
    }
    return absent;
  }

  /** False, with a conflict, if the earlier versions cannot be given to the caller. */
  async #hasContents(ref: ObjectRef, versions: readonly JsonObject[]): Promise<boolean> {
    const problem = await this.whyUnreadable(ref, versions);
    if (problem !== undefined) this.conflict(ref, problem, { isForceable: false });
    return problem === undefined;
  }

  /** Says why the earlier versions cannot be given to the caller, or returns undefined if they can. */
  async whyUnreadable(ref: ObjectRef, versions: readonly JsonObject[]): Promise<string | undefined> {
    if (versions.some(lacksValues)) return "its values were not recorded";
    const isUntyped = versions.some((version) => textAt(version, "apiVersion") === "");
    const lost = versions.map(whyLost).find((one) => one !== undefined) ?? (isUntyped ? "unreadable" : undefined);
    if (lost !== undefined) return `its earlier contents ${lostText[lost]}`;
    return (await this.reader.maySeeValuesOf(ref, versions))
      ? undefined
      : `reading its earlier values needs ${oldSecretsPermission}`;
  }
}

/** True if the step deletes its object, so that the garbage collector deletes what that owns. */
export function deletesDependents(step: UndoStep): boolean {
  return step.action === "delete" || (step.action === "update" && step.replacement?.propagationPolicy === "Background");
}

function isSameRef(a: ObjectRef, b: ObjectRef): boolean {
  return a.name === b.name && keyOfRef(a) === keyOfRef(b);
}

export function tooLarge(): AppError {
  return new AppError("history.too-large", `an undo can change at most ${undoObjectsMax} objects: undo them in parts`);
}

/** The object that an owner reference of `ref` names; undefined if its kind is not served. */
export function referredBy({ kinds }: Reader, ref: ObjectRef, reference: JsonValue): ObjectRef | undefined {
  return ownerOf(kinds, ref, { metadata: { ownerReferences: [reference] } });
}

export function uidIn(reference: JsonValue): string {
  return textAt(reference, "uid");
}

export function withOwners(object: JsonObject, references: readonly JsonValue[]): JsonObject {
  if (jsonEqual(references, fieldAt(object, ...ownersPath) ?? [])) return object;
  return withField(object, ownersPath, references.length === 0 ? undefined : references);
}

function targetOf(ref: ObjectRef, object: JsonObject, versions: Versions) {
  const preview = tidy(hideSensitive(ref, versions), { hasStatus: false });
  return { object: displayName(ref), ref: plainRef(ref), apiVersion: textAt(object, "apiVersion"), preview };
}
