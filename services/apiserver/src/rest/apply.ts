// Server-side apply: merges the configuration into the object and records its field manager. A missing object is
// created.
import {
  applyConfiguration,
  badRequest,
  conflict,
  type KubeObject,
  modifiedConflict,
  notFound,
  shape,
  strategyOf,
} from "@keelson/api";
import { checkIdentity, checkPreconditions, withMeta, type WriteOptions } from "@keelson/rest";
import { patchAttemptsMax } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { expectedOf } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { authorizeCreate, createObject } from "./create.ts";
import { alreadyTracked, writerOf } from "./managers.ts";
import { present } from "./present.ts";
import { keyOfTarget } from "./target.ts";
import { changeObject, type ChangeTarget, type UpdateParts } from "./update.ts";

export type ApplyParts = UpdateParts & { readonly objects: ObjectStore };

export async function apply(
  parts: ApplyParts,
  context: RequestContext,
  target: ChangeTarget,
  options: WriteOptions,
  bytes: Uint8Array,
): Promise<Answer> {
  const { kind, subresource } = target;
  const merge = (live: KubeObject | undefined): Outcome<KubeObject> =>
    merged(context, target, options, { live, bytes });
  if ((await parts.objects.fresh(keyOfTarget(target))) === undefined) {
    if (subresource !== "") return answerFailure(notFound(kind, target.name));
    const refused = authorizeCreate(parts, context, kind);
    if (refused !== undefined) return answerFailure(refused);
    const wanted = merge(undefined);
    if (!wanted.ok) return answerFailure(wanted.status);
    // A uid refers to an object that existed before, and a deleted object must not be recreated.
    const { uid = "" } = wanted.value.metadata;
    if (uid !== "") {
      const why = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
      return answerFailure(conflict(kind, target.name, why));
    }
    const object = withMeta(wanted.value, { resourceVersion: undefined });
    const created = await createObject(parts, context, kind, object, options, alreadyTracked);
    if (created.ok) return present(parts, context, kind, created.value, 201);
    // The object was created concurrently, so apply to the existing one.
    if (created.status.reason !== "AlreadyExists") return answerFailure(created.status);
  }
  const changed = await changeObject(parts, context, target, options, {
    attempts: patchAttemptsMax,
    track: alreadyTracked,
    make: (old) => {
      const wanted = merge(old);
      if (!wanted.ok) return wanted;
      const rules = { ...strategyOf(kind), allowUnconditionalUpdate: true };
      const stale = checkPreconditions(wanted.value, old, target, rules) !== undefined;
      return stale ? { ok: false, status: modifiedConflict(kind, target.name) } : wanted;
    },
  });
  return changed.ok ? present(parts, context, kind, changed.value, 200) : answerFailure(changed.status);
}

type Sources = { readonly live: KubeObject | undefined; readonly bytes: Uint8Array };

/** The live object with the configuration merged in, and its new field owners. */
export function merged(
  context: RequestContext,
  target: ChangeTarget,
  options: WriteOptions,
  { live, bytes }: Sources,
): Outcome<KubeObject> {
  const { kind, subresource } = target;
  const { force, fieldValidation } = options;
  const writer = writerOf(context, options, subresource);
  const applied = applyConfiguration(kind, live, bytes, { ...writer, force, fieldValidation });
  if (!applied.ok) return applied;
  const shaped = shape(applied.value, [], { expected: expectedOf(kind), fieldValidation: "Ignore" });
  if (!shaped.ok) return { ok: false, status: badRequest(shaped.status.message) };
  const identified = checkIdentity(shaped.object, target);
  if (!identified.ok) return { ok: false, status: identified.status };
  for (const warning of applied.warnings) if (!context.warnings.includes(warning)) context.warnings.push(warning);
  return { ok: true, value: strategyOf(kind).defaults(identified.object) };
}
