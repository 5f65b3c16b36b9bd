// The generic part of POST: identity, names and times of a new object. Follows rest.BeforeCreate.
import {
  badRequest,
  type FailureStatus,
  type FieldProblem,
  invalid,
  type KubeObject,
  pathSegmentProblems,
} from "@keelson/api";
import { withMeta } from "../object.ts";
import type { GeneratedFields, Strategy, VerbTarget } from "./strategy.ts";

export type VerbResult =
  | { readonly ok: true; readonly object: KubeObject }
  | { readonly ok: false; readonly status: FailureStatus };

/** Longest prefix of a generated name that leaves room for the suffix. */
const generatedPrefixMax = 63 - 5;

/** Checks the object against the path and gives it its namespace; before defaulting and admission. */
export function bindToPath(object: KubeObject, target: VerbTarget): VerbResult {
  const { kind, namespace } = target;
  const given = object.metadata.namespace ?? "";
  if (!kind.namespaced) return { ok: true, object: given === "" ? object : withMeta(object, { namespace: undefined }) };
  if (given !== "" && given !== namespace) {
    return {
      ok: false,
      status: badRequest("the namespace of the provided object does not match the namespace sent on the request"),
    };
  }
  return { ok: true, object: given === namespace ? object : withMeta(object, { namespace }) };
}

/** The name an object is created under; empty when it has neither name nor generateName. */
export function nameForCreate(object: KubeObject, suffix: string): string {
  const { name, generateName } = object.metadata;
  if (name !== undefined && name !== "") return name;
  return generateName === undefined || generateName === ""
    ? ""
    : `${generateName.slice(0, generatedPrefixMax)}${suffix}`;
}

/** Fills in the system fields of a new object and validates it. Runs after mutating admission. */
export function finishCreate(
  object: KubeObject,
  target: VerbTarget,
  strategy: Strategy,
  generated: GeneratedFields,
): VerbResult {
  const name = nameForCreate(object, generated.suffix);
  const identified = withMeta(object, {
    ...(name === "" ? {} : { name }),
    uid: generated.uid,
    creationTimestamp: generated.now,
    deletionTimestamp: undefined,
    deletionGracePeriodSeconds: undefined,
    resourceVersion: undefined,
    selfLink: undefined,
    generation: strategy.hasGeneration ? 1 : object.metadata.generation,
  });
  // The strategy may use the system fields: a Job's selector contains its UID.
  const created = strategy.prepareForCreate(identified);
  const problems: FieldProblem[] = [];
  if (name === "")
    problems.push({
      type: "FieldValueRequired",
      field: "metadata.name",
      message: "Required value: name or generateName is required",
    });
  problems.push(...strategy.validateCreate(created));
  // Whatever a kind allows, a name is one segment of a store key.
  if (problems.length === 0)
    problems.push(
      ...pathSegmentProblems(name).map((text) => ({
        type: "FieldValueInvalid" as const,
        field: "metadata.name",
        message: `Invalid value: ${JSON.stringify(name)}: ${text}`,
      })),
    );
  if (problems.length > 0) return { ok: false, status: invalid(target.kind, name, problems) };
  // As upstream, a resourceVersion of 0 or one that is no number is dropped.
  if (/^0*[1-9]\d*$/.test(object.metadata.resourceVersion ?? "")) {
    return { ok: false, status: badRequest("resourceVersion should not be set on objects to be created") };
  }
  return { ok: true, object: created };
}
