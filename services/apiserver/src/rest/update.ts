// PUT: the body replaces the object or its status, conditional on its resource version.
import { conflict, type Kind, type KubeObject, sameButForTimes, strategyOf } from "@keelson/api";
import {
  checkIdentity,
  checkPreconditions,
  finishUpdate,
  parseWriteOptions,
  type VerbTarget,
  withMeta,
  type WriteOptions,
} from "@keelson/rest";
import { requestAttributesOf } from "../admission/request-attributes.ts";
import { atVersion } from "../extensions/at-version.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { expectedOf, readObject } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { Modification } from "../storage/object-store.ts";
import type { Stored, Transaction } from "../storage/transaction.ts";
import { admit } from "./admit.ts";
import { authorizeCreate, createObject, type CreateParts } from "./create.ts";
import { alreadyTracked, type Track, trackFor, writerOf } from "./managers.ts";
import { withoutRepeatedOwners } from "./owner-references.ts";
import { present } from "./present.ts";
import { keyOfTarget, modifyOptions, targetOf } from "./target.ts";

export type UpdateParts = CreateParts;

/** `subresource` is empty, `status`, or another one whose body is the whole object. */
export async function update(
  parts: UpdateParts,
  context: RequestContext,
  kind: Kind,
  subresource: string,
): Promise<Answer> {
  const options = parseWriteOptions(context.query, "UpdateOptions", false);
  if (!options.ok) return answerFailure(options.status);
  const body = await readObject(context, expectedOf(kind), options.value.fieldValidation);
  if (!body.ok) return answerFailure(body.status);
  const target = targetOf(context, kind);
  const identified = checkIdentity(body.value, target);
  if (!identified.ok) return answerFailure(identified.status);
  const wanted = strategyOf(kind).defaults(identified.object);
  if (subresource === "" && strategyOf(kind).allowCreateOnUpdate && (await currentOf(parts, target)) === undefined) {
    // A uid refers to an object that existed before, and a deleted object must not be recreated.
    const { uid = "" } = wanted.metadata;
    const refused =
      uid === ""
        ? authorizeCreate(parts, context, kind)
        : conflict(kind, target.name, `Precondition failed: UID in precondition: ${uid}, UID in object meta: `);
    if (refused !== undefined) return answerFailure(refused);
    const made = await createObject(
      parts,
      context,
      kind,
      withMeta(wanted, { resourceVersion: undefined, uid: undefined }),
      options.value,
    );
    return made.ok ? present(parts, context, kind, made.value, 201) : answerFailure(made.status);
  }
  const updated = await changeObject(parts, context, { ...target, subresource }, options.value, {
    make: (stored) => {
      const refused = checkPreconditions(wanted, stored, target, strategyOf(kind));
      return refused === undefined ? { ok: true, value: wanted } : { ok: false, status: refused };
    },
  });
  return updated.ok ? present(parts, context, kind, updated.value, 200) : answerFailure(updated.status);
}

async function currentOf(parts: UpdateParts, target: VerbTarget): Promise<Stored | undefined> {
  const key = keyOfTarget(target);
  return parts.objects.cached(key) ?? parts.objects.fresh(key);
}

export type ChangeTarget = VerbTarget & { readonly subresource: string };

export type Change = {
  /** Computes the desired object from the stored one. Called again after a conflict. */
  readonly make: (stored: KubeObject) => Outcome<KubeObject>;
  readonly attempts?: number;
  /** Default: the writer owns what it changes. */
  readonly track?: Track;
};

/** Read-modify-write with admission and validation. */
export async function changeObject(
  parts: UpdateParts,
  context: RequestContext,
  target: ChangeTarget,
  options: WriteOptions,
  change: Change,
): Promise<Outcome<KubeObject>> {
  const { attempts } = change;
  const how = {
    ...modifyOptions(parts.objects, context, target, options.dryRun),
    ...(attempts === undefined ? {} : { attempts }),
  };
  const track =
    change.track ??
    (parts.isUntracked === true ? alreadyTracked : trackFor(writerOf(context, options, target.subresource)));
  const result = await parts.objects.modify(
    keyOfTarget(target),
    how,
    async (stored, transaction): Promise<Modification> => {
      const failed = await parts.conversions.prepare(target.kind, [stored.object]);
      if (failed !== undefined) return { kind: "fail", status: failed };
      const old = atVersion(stored.object, target.kind);
      const wanted = change.make(old);
      if (!wanted.ok) return { kind: "fail", status: wanted.status };
      // As on create, the writer does not own what admission and allocation add. A subresource first selects its part.
      const isWhole = target.subresource === "";
      const submitted = isWhole ? track(target.kind, wanted.value, old) : wanted.value;
      const admitted = await admitUpdate(parts, context, target, options, { wanted: submitted, old, transaction });
      if (admitted.kind !== "write") return admitted;
      const object = isWhole ? admitted.object : track(target.kind, admitted.object, old);
      // A no-op update of a custom resource still rewrites it if its storage version is outdated.
      const { custom } = target.kind;
      const isCurrent = custom === undefined || stored.object.apiVersion === custom.storedAs;
      if (isCurrent && sameButForTimes(object, old)) return { kind: "keep" };
      const next = await parts.conversions.toStorage(target.kind, object);
      return next.ok ? { kind: "write", object: next.value } : { kind: "fail", status: next.status };
    },
  );
  if (!result.ok) return { ok: false, status: result.status };
  const failed = await parts.conversions.prepare(target.kind, [result.object]);
  if (failed !== undefined) return { ok: false, status: failed };
  return { ok: true, value: result.object };
}

async function admitUpdate(
  parts: UpdateParts,
  context: RequestContext,
  target: ChangeTarget,
  options: WriteOptions,
  attempt: { readonly wanted: KubeObject; readonly old: KubeObject; readonly transaction: Transaction },
): Promise<Modification> {
  const { kind, subresource } = target;
  const { wanted, old, transaction } = attempt;
  const request = {
    operation: "UPDATE" as const,
    kind,
    subresource,
    namespace: target.namespace,
    name: target.name,
    ...requestAttributesOf(context, "UpdateOptions", options),
    object: wanted,
    old,
    transaction,
  };
  const hooks = parts.hooksOf(kind);
  const admitted = await admit(parts, request, async (mutated) => {
    const allocate = subresource === "" ? hooks.allocate : undefined;
    const allocated = (await allocate?.(mutated, old, transaction)) ?? { ok: true, value: mutated };
    if (!allocated.ok) return allocated;
    const prepared = hooks.beforeUpdate?.(allocated.value, old, context) ?? allocated.value;
    const result = finishUpdate(withoutRepeatedOwners(prepared, context), old, target, strategyOf(kind));
    return result.ok ? { ok: true, value: result } : result;
  });
  if (!admitted.ok) return { kind: "fail", status: admitted.status };
  const finished = admitted.value;
  if (hooks.beforeCommit !== undefined)
    await hooks.beforeCommit(finished.finished ? undefined : finished.object, old, transaction);
  context.warnings.push(...strategyOf(kind).warningsOnUpdate(finished.object, old, subresource));
  if (finished.finished) return { kind: "remove", object: finished.object };
  return { kind: "write", object: finished.object };
}
