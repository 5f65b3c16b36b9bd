// The strategy for a custom resource: validates it against the schema, the CEL rules and the scale paths of its version.
import {
  type AnyStrategy,
  type CustomResourceSubresourceScale as Scale,
  defineStrategy,
  isJsonObject,
  type KubeObject,
  Problems,
} from "@keelson/api";
import { propertyOf, type Schema } from "../schema/schema.ts";
import { oldField } from "./correlate.ts";
import { validateEmbeddedResources } from "./embedded.ts";
import { validateListTypes } from "./list-types.ts";
import { hasRules, RuleWalk } from "./rules.ts";
import { validateValue } from "./values.ts";

/** After these errors the CEL rules are not evaluated, because the object does not fit its schema. */
const blocking: ReadonlySet<string> = new Set([
  "FieldValueNotSupported",
  "FieldValueRequired",
  "FieldValueTooLong",
  "FieldValueTooMany",
  "FieldValueTypeInvalid",
]);

export function resourceStrategy(given: Schema | undefined, scale?: Scale): AnyStrategy {
  const schema = given ?? {};
  const validate = (object: KubeObject, old: KubeObject | undefined, problems: Problems, isStatus = false): void => {
    const own = new Problems();
    const status = propertyOf(schema, "status");
    if (!isStatus) validateValue(object, old, schema, own);
    else if (status !== undefined && object["status"] !== undefined)
      validateValue(object["status"], old?.["status"], status, own.at("status"));
    if (scale !== undefined) validateScale(object, old, scale, own);
    validateEmbeddedResources(object, old, schema, own);
    own.add(newDuplicates(object, old, schema));
    if (hasRules(schema) && own.found.some(({ type }) => blocking.has(type))) {
      const text =
        "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation";
      own.invalid(null, text);
    } else new RuleWalk("errors").visit({ value: object, old, schema, isRoot: true }, own);
    problems.add(withRootNamed(own));
  };
  const ratcheted = (object: KubeObject, old: KubeObject | undefined): readonly string[] => {
    const own = new Problems();
    if (old !== undefined) new RuleWalk("warnings").visit({ value: object, old, schema, isRoot: true }, own);
    return withRootNamed(own).map(({ field, message }) => `${field}: ${message}`);
  };
  return defineStrategy<KubeObject>({
    hasGeneration: true,
    allowUnconditionalUpdate: false,
    validateCreate: (object, problems) => validate(object, undefined, problems),
    validateUpdate: (object, old, problems) => validate(object, old, problems),
    validateStatus: (object, old, problems) => validate(object, old, problems, true),
    warnings: (object, old) => [...ratcheted(object, old), ...finalizerWarnings(object, old)],
    statusWarnings: ratcheted,
  });
}

/** Upstream prints the empty path as `<nil>`. */
function withRootNamed({ found }: Problems): Problems["found"] {
  return found.map((problem) => (problem.field === "" ? { ...problem, field: "<nil>" } : problem));
}

/** An object that already has a duplicate anywhere is not checked. */
function newDuplicates(object: KubeObject, old: KubeObject | undefined, schema: Schema): Problems["found"] {
  const duplicatesOf = (value: KubeObject): Problems["found"] => {
    const problems = new Problems();
    validateListTypes(value, schema, problems);
    return problems.found;
  };
  const found = duplicatesOf(object);
  return found.length > 0 && old !== undefined && duplicatesOf(old).length > 0 ? [] : found;
}

const replicasMax = 2 ** 31 - 1;

function validateScale(object: KubeObject, old: KubeObject | undefined, scale: Scale, problems: Problems): void {
  const { specReplicasPath, statusReplicasPath, labelSelectorPath = "" } = scale;
  const check = (path: string, problemOf: (value: unknown) => string | undefined): void => {
    let [value, before]: unknown[] = [object, old];
    for (const name of path.split(".").slice(1)) {
      if (value === undefined || value === null || value === before) return;
      if (!isJsonObject(value)) return problems.at(path).invalid(value, "should be inside an object");
      [value, before] = [oldField(value, name), oldField(before, name)];
    }
    const problem = value === undefined || value === null || value === before ? undefined : problemOf(value);
    if (problem !== undefined) problems.at(path).invalid(value, problem);
  };
  check(specReplicasPath, replicasProblem);
  check(statusReplicasPath, replicasProblem);
  if (labelSelectorPath !== "")
    check(labelSelectorPath, (value) => (typeof value === "string" ? undefined : "should be a string"));
}

function replicasProblem(value: unknown): string | undefined {
  if (typeof value !== "bigint" && !Number.isInteger(value)) return "should be an integer";
  if (Number(value) < 0) return "should be a non-negative integer";
  return Number(value) > replicasMax ? `should be less than or equal to ${replicasMax}` : undefined;
}

const standardFinalizers = ["orphan", "foregroundDeletion", "kubernetes"];

function finalizerWarnings({ metadata }: KubeObject, old: KubeObject | undefined): readonly string[] {
  const known = [...standardFinalizers, ...(old?.metadata.finalizers ?? [])];
  const unqualified = new Set(metadata.finalizers?.filter((name) => !name.includes("/") && !known.includes(name)));
  return [...unqualified].sort().map((name) => {
    const advice = `prefer a domain-qualified finalizer name${name.includes(".") ? " including a path (/)" : ""}`;
    return `metadata.finalizers: ${JSON.stringify(name)}: ${advice} to avoid accidental conflicts with other finalizer writers`;
  });
}
