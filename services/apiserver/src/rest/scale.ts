// The scale subresource: a view of a workload that shows and sets only its replicas.
import {
  applyPatch,
  childAt,
  conflict,
  decodeBody,
  formatApiVersion,
  invalid,
  isJsonObject,
  type Kind,
  type KubeObject,
  modifiedConflict,
  numberAt,
  parseYaml,
  patchMediaTypes,
  patchTypeOf,
  scaleProblems,
  type Subresource,
  unsupportedMediaType,
} from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import { checkIdentity, parseWriteOptions, type VerbTarget, withField, type WriteOptions } from "@keelson/rest";
import { scaleOf } from "../catalog/scale-of.ts";
import { atVersion } from "../extensions/at-version.ts";
import { patchAttemptsMax } from "../limits.ts";
import type { Outcome } from "../outcome.ts";
import { type Answer, answerFailure, answerObject } from "../request/answer.ts";
import { expectedOf, mediaTypeOf, readObject, readPatch } from "../request/body.ts";
import type { RequestContext } from "../request/request-context.ts";
import { merged } from "./apply.ts";
import { type GetParts, readObjectOf } from "./get.ts";
import { alreadyTracked } from "./managers.ts";
import { shapePatched } from "./patch.ts";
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
  if (type === undefined) return answerFailure(unsupportedMediaType(Object.values(patchMediaTypes)));
  const options = parseWriteOptions(context.query, "PatchOptions", type === "apply");
  if (!options.ok) return answerFailure(options.status);
  const bytes = await readPatch(context);
  if (type === "apply") return applyScale(parts, context, kind, { subresource, options: options.value, bytes });
  return setScale(parts, context, kind, options.value, (scale) => {
    const outcome = applyPatch(scale, bytes, mediaType, subresource.definition);
    if (!outcome.ok) return outcome;
    const shaped = shapePatched(expectedOf(kind, subresource), outcome, { bytes, mediaType, options: options.value });
    if (!shaped.ok) return shaped;
    context.warnings.push(...shaped.value.warnings);
    return { ok: true, value: shaped.value.object };
  });
}

/** Applies the replicas to the workload, so that they have one set of owners however they are written. */
async function applyScale(
  parts: ScaleParts,
  context: RequestContext,
  kind: Kind,
  {
    subresource,
    options,
    bytes,
  }: { readonly subresource: Subresource; readonly options: WriteOptions; readonly bytes: Uint8Array },
): Promise<Answer> {
  const { fieldValidation } = options;
  const body = decodeBody(bytes, "application/yaml", { expected: expectedOf(kind, subresource), fieldValidation });
  if (!body.ok) return answerFailure(body.status);
  const target = { ...targetOf(context, kind), subresource: "scale" };
  const head = { apiVersion: formatApiVersion(kind), kind: kind.kind, metadata: { name: target.name } };
  const make = (live: KubeObject): Outcome<KubeObject> => {
    const replicas = replicasOf(body.object, live, target);
    if (!replicas.ok) return replicas;
    // The decoder omits a zero, which here must be told from no opinion.
    const isSet = replicas.value > 0 || hasReplicas(bytes);
    const configuration = isSet ? withReplicas(head, kind, replicas.value) : head;
    return merged(context, target, options, { live, bytes: utf8(JSON.stringify(configuration)) });
  };
  const changed = await changeObject(parts, context, target, options, {
    make,
    attempts: patchAttemptsMax,
    track: alreadyTracked,
  });
  return changed.ok ? answerObject(scaleOf(atVersion(changed.value, kind), kind)) : answerFailure(changed.status);
}

function hasReplicas(yaml: Uint8Array): boolean {
  const parsed = parseYaml(text(yaml));
  return parsed.ok && isJsonObject(parsed.value) && numberAt(parsed.value, "spec", "replicas") !== undefined;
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
    const replicas = wanted.ok ? replicasOf(wanted.value, old, target) : wanted;
    return replicas.ok ? { ok: true, value: withReplicas(old, kind, replicas.value) } : replicas;
  };
  const changed = await changeObject(parts, context, target, options, { make, attempts: patchAttemptsMax });
  return changed.ok ? answerObject(scaleOf(atVersion(changed.value, kind), kind)) : answerFailure(changed.status);
}

/** The replicas that a Scale asks for, if it is valid and its preconditions hold for the workload. */
function replicasOf(scale: KubeObject, workload: KubeObject, target: VerbTarget): Outcome<number> {
  const identified = checkIdentity(scale, target);
  if (!identified.ok) return identified;
  const { resourceVersion, uid } = scale.metadata;
  if ((uid ?? workload.metadata.uid) !== workload.metadata.uid) {
    const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${workload.metadata.uid}`;
    return { ok: false, status: conflict(target.kind, target.name, why) };
  }
  if ((resourceVersion ?? workload.metadata.resourceVersion) !== workload.metadata.resourceVersion)
    return { ok: false, status: modifiedConflict(target.kind, target.name) };
  const problems = scaleProblems(identified.object);
  if (problems.length > 0)
    return { ok: false, status: invalid({ group: "autoscaling", kind: "Scale" }, target.name, problems) };
  return { ok: true, value: numberAt(scale, "spec", "replicas") ?? 0 };
}

function withReplicas(workload: KubeObject, { custom }: Kind, replicas: number): KubeObject {
  return (
    custom?.scale?.withReplicas(workload, replicas) ??
    withField(workload, "spec", { ...childAt(workload, "spec"), replicas })
  );
}
