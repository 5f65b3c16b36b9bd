// The strategy for a custom resource: validates its schema and CEL rules on create and update.
import { type AnyStrategy, defineStrategy, type KubeObject, Problems } from "@keelson/api";
import type { Schema } from "../schema/schema.ts";
import { validateRules } from "./rules.ts";
import { validateValue } from "./values.ts";

/** After these errors the CEL rules are not evaluated, because the object does not fit its schema. */
const blocking: ReadonlySet<string> = new Set([
  "FieldValueNotSupported",
  "FieldValueRequired",
  "FieldValueTooLong",
  "FieldValueTooMany",
  "FieldValueTypeInvalid",
]);

export function resourceStrategy(schema: Schema | undefined): AnyStrategy {
  const check = (object: KubeObject, old: KubeObject | undefined, problems: Problems): void => {
    if (schema === undefined) return;
    const own = new Problems();
    validateValue(object, old, schema, own);
    problems.add(own.found);
    if (own.found.some(({ type }) => blocking.has(type))) {
      const text =
        "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation";
      problems.elsewhere("<nil>").invalid(undefined, text);
    } else validateRules(object, old, schema, problems);
  };
  return defineStrategy<KubeObject>({
    hasGeneration: true,
    allowUnconditionalUpdate: false,
    validateCreate: (object, problems) => check(object, undefined, problems),
    validateUpdate: check,
    validateStatus: check,
  });
}
