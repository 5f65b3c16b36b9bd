// The scale subresource: a view of a workload that shows and sets only its replicas.
import {
  applyPatch,
  type FieldProblem,
  invalid,
  type Kind,
  type KubeObject,
  modifiedConflict,
  patchMediaTypes,
  patchTypeOf,
  shape,
  type Subresource,
  unsupportedMediaType,
} from "@keelson/api";
import { checkIdentity, child, numberAt, parseWriteOptions, withField, type WriteOptions } from "@keelson/rest";
import { scaleOf } from "../catalog/scale-of.ts";
import { atVersion } from "../extensions/at-version.ts";
import { patchAttemptsMax } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import { expectedOf, mediaTypeOf, readObject, readPatch } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import { type GetParts, readObjectOf } from "./get.ts";
import { present } from "./present.ts";
import { targetOf } from "./target.ts";
import { changeObject, type UpdateParts } from "./update.ts";

export type ScaleParts = GetParts & UpdateParts;

export async function getScale(parts: ScaleParts, context: RequestContext, kind: Kind): Promise<Answer> {
  const found = await readObjectOf(parts, context, kind);
  if (!found.ok) return answerFailure(found.status);
  const scale = { group: "autoscaling", version: "v1", kind: "Scale", definition: "autoscaling.v1.Scale" };
  const shown = { ...kind, ...scale, custom: undefined };
  return present(parts, context, shown, scaleOf(atVersion(found.value, kind), kind), 200);
}

export async function updateScale(
  parts: ScaleParts,
  context: RequestContext,
  kind: Kind,
  subresource: Subresource,
): Promise<Answer> {
  const options = parseWriteOptions(context.query, "UpdateOptions", false);
  if (!options.ok) return answerFailure(options.status);
  const body = await readObject(context, expectedOf(kind, subresource), options.value.fieldValidation);
  if (!body.ok) return answerFailure(body.status);
  return setScale(parts, context, kind, options.value, () => ({ ok: true, value: body.value }));
}

export async function patchScale(
  parts: ScaleParts,
  context: RequestContext,
  kind: Kind,
  subresource: Subresource,
): Promise<Answer> {
  const mediaType = mediaTypeOf(context);
  const type = patchTypeOf(mediaType);
  if (type === undefined || type === "apply")
    return answerFailure(unsupportedMediaType(Object.values(patchMediaTypes)));
  const options = parseWriteOptions(context.query, "PatchOptions", false);
  if (!options.ok) return answerFailure(options.status);
  const bytes = await readPatch(context);
  return setScale(parts, context, kind, options.value, (scale) => {
    const outcome = applyPatch(scale, bytes, mediaType, subresource.definition);
    if (!outcome.ok) return outcome;
    const shaped = shape(outcome.value, outcome.duplicates, {
      expected: expectedOf(kind, subresource),
      fieldValidation: options.value.fieldValidation,
    });
    return shaped.ok ? { ok: true, value: shaped.object } : shaped;
  });
}

async function setScale(
  parts: ScaleParts,
  context: RequestContext,
  kind: Kind,
  options: WriteOptions,
  change: (scale: KubeObject) => Outcome<KubeObject>,
): Promise<Answer> {
  const target = { ...targetOf(context, kind), subresource: "scale" };
  const make = (old: KubeObject): Outcome<KubeObject> => {
    const wanted = change(scaleOf(old, kind));
    if (!wanted.ok) return wanted;
    const identified = checkIdentity(wanted.value, target);
    if (!identified.ok) return { ok: false, status: identified.status };
    const { resourceVersion = "" } = wanted.value.metadata;
    if (resourceVersion !== "" && resourceVersion !== old.metadata.resourceVersion) {
      return { ok: false, status: modifiedConflict(kind, target.name) };
    }
    const replicas = numberAt(child(wanted.value, "spec"), "replicas") ?? 0;
    if (replicas < 0) {
      return { ok: false, status: invalid({ group: "autoscaling", kind: "Scale" }, target.name, [negative(replicas)]) };
    }
    if (kind.custom?.scale !== undefined) return { ok: true, value: kind.custom.scale.withReplicas(old, replicas) };
    return { ok: true, value: withField(old, "spec", { ...child(old, "spec"), replicas }) };
  };
  const changed = await changeObject(parts, context, target, options, { make, attempts: patchAttemptsMax });
  return changed.ok ? answerObject(scaleOf(atVersion(changed.value, kind), kind)) : answerFailure(changed.status);
}

function negative(replicas: number): FieldProblem {
  return {
    type: "FieldValueInvalid",
    field: "spec.replicas",
    message: `Invalid value: ${replicas}: must be greater than or equal to 0`,
  };
}
