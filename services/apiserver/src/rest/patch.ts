// PATCH: applies the patch to the stored object and treats the result like a PUT. On a conflict the patch is reapplied
// to the newer object, unless it specifies a resource version.
import {
  applyPatch,
  childAt,
  type ExpectedKind,
  invalid,
  isJsonObject,
  type Kind,
  type KubeObject,
  modifiedConflict,
  patchMediaTypes,
  patchTypeOf,
  shape,
  strategyOf,
  unsupportedMediaType,
} from "@keelson/api";
import { checkIdentity, checkPreconditions, parseWriteOptions, withMeta, type WriteOptions } from "@keelson/rest";
import { patchAttemptsMax } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure } from "../request/answer.ts";
import { expectedOf, mediaTypeOf, readPatch } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import { apply, type ApplyParts } from "./apply.ts";
import { withoutIgnoredType } from "./patched-type.ts";
import { present } from "./present.ts";
import { targetOf } from "./target.ts";
import { changeObject, type ChangeTarget } from "./update.ts";

export type PatchParts = ApplyParts;

export async function patch(
  parts: PatchParts,
  context: RequestContext,
  kind: Kind,
  subresource: string,
): Promise<Answer> {
  const mediaType = mediaTypeOf(context);
  const type = patchTypeOf(mediaType);
  if (type === undefined) return answerFailure(unsupportedMediaType(Object.values(patchMediaTypes)));
  const options = parseWriteOptions(context.query, "PatchOptions", type === "apply");
  if (!options.ok) return answerFailure(options.status);
  const bytes = await readPatch(context);
  const target = { ...targetOf(context, kind), subresource };
  if (type === "apply") return apply(parts, context, target, options.value, bytes);
  let warnings: readonly string[] = [];
  const changed = await changeObject(parts, context, target, options.value, {
    attempts: patchAttemptsMax,
    make: (old) => {
      const patch = { bytes, mediaType, options: options.value };
      const isApart = subresource === "status" && type !== "json" && strategyOf(kind).hasStatusApart;
      const status = isApart ? patchedStatus(target, old, patch) : undefined;
      const patched = status ?? patchedObject(kind, old, patch);
      if (!patched.ok) return patched;
      warnings = patched.value.warnings;
      return status === undefined
        ? acceptPatched(target, patched.value.object, old)
        : { ok: true, value: patched.value.object };
    },
  });
  context.warnings.push(...warnings);
  return changed.ok ? present(parts, context, kind, changed.value, 200) : answerFailure(changed.status);
}

/** Prepares a patch result for the update: checks the name and resource version, and applies defaults. */
function acceptPatched(target: ChangeTarget, object: KubeObject, old: KubeObject): Outcome<KubeObject> {
  const { kind } = target;
  const identified = checkIdentity(object, target);
  if (!identified.ok) return { ok: false, status: identified.status };
  const rules = { ...strategyOf(kind), allowUnconditionalUpdate: true };
  const refused = checkPreconditions(identified.object, old, target, rules);
  if (refused !== undefined) {
    return { ok: false, status: refused.code === 409 ? modifiedConflict(kind, target.name) : refused };
  }
  return { ok: true, value: strategyOf(kind).defaults(identified.object) };
}

type Patched = { readonly object: KubeObject; readonly warnings: readonly string[] };

type Patch = { readonly bytes: Uint8Array; readonly mediaType: string; readonly options: WriteOptions };

/**
 * Fast path for the frequent status patches of kubelets: skips the spec and managedFields, which are most of the
 * object. Undefined if the patch touches them.
 */
function patchedStatus(target: ChangeTarget, old: KubeObject, patch: Patch): Outcome<Patched> | undefined {
  const { spec, ...rest } = old;
  const { managedFields, ...metadata } = old.metadata;
  const outcome = applyPatch({ ...rest, metadata }, patch.bytes, patch.mediaType, target.kind.definition);
  if (!outcome.ok) return outcome;
  const result = isJsonObject(outcome.value) ? outcome.value : {};
  if (Object.hasOwn(result, "spec") || childAt(result, "metadata")?.["managedFields"] !== undefined) return undefined;
  const patched = shapePatched(expectedOf(target.kind), outcome, patch);
  if (!patched.ok) return patched;
  const accepted = acceptPatched(target, patched.value.object, old);
  if (!accepted.ok) return accepted;
  return { ok: true, value: { ...patched.value, object: { ...withMeta(accepted.value, { managedFields }), spec } } };
}

function patchedObject(kind: Kind, old: KubeObject, patch: Patch): Outcome<Patched> {
  const outcome = applyPatch(old, patch.bytes, patch.mediaType, kind.definition);
  return outcome.ok ? shapePatched(expectedOf(kind), outcome, patch) : outcome;
}

/** Conforms a patch result to its kind's schema. */
export function shapePatched(
  expected: ExpectedKind,
  { value, duplicates }: { readonly value: unknown; readonly duplicates: readonly string[] },
  { mediaType, options }: Patch,
): Outcome<Patched> {
  const typed = withoutIgnoredType(value, patchTypeOf(mediaType), expected);
  const decoded = shape(typed, duplicates, { expected, fieldValidation: options.fieldValidation });
  if (decoded.ok) return { ok: true, value: decoded };
  if (decoded.mismatch === undefined) return decoded;
  // Upstream quotes the whole patched object here, which may be a Secret.
  const problem = {
    type: "FieldValueInvalid",
    field: "patch",
    message: `Invalid value: "": ${decoded.mismatch}`,
  } as const;
  return { ok: false, status: invalid({ group: "", kind: "" }, "", [problem]) };
}
