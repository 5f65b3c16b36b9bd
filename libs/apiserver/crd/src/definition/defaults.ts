// Validates the defaults in a schema: each has to pass what a value in its place would have to pass.
import { Problems } from "@keelson/api";
import { prune } from "../schema/prune.ts";
import { childrenOf, type Schema, typeFields } from "../schema/schema.ts";
import { validateEmbeddedResources } from "../validation/embedded.ts";
import { RuleWalk } from "../validation/rules.ts";
import { validateValue } from "../validation/values.ts";

/** Puts a default below apiVersion, kind or metadata into a resource of its own. */
type Surround = (value: unknown) => unknown;

const embedded: Schema = { type: "object", "x-kubernetes-embedded-resource": true };

export function validateDefaults(root: Schema, problems: Problems): void {
  const rules = new RuleWalk("errors");
  const visit = (schema: Schema, surround: Surround | undefined, at: Problems): void => {
    if ((schema.default ?? null) !== null)
      validateDefault(schema, { surround, rules, isRoot: schema === root }, at.at("default"));
    const isResource = schema === root || schema["x-kubernetes-embedded-resource"] === true;
    for (const { step, schema: inner, name } of childrenOf(schema)) {
      if (step === "additionalProperties") continue;
      const outer: Surround | undefined =
        isResource && typeFields.has(name ?? "")
          ? (fields) => ({ apiVersion: "validation/v1", kind: "Validation", ...(fields as object) })
          : surround;
      visit(inner, outer && ((value) => outer(name === undefined ? [value] : { [name]: value })), at.at(step));
    }
  };
  visit(root, undefined, problems);
}

type Context = { readonly surround: Surround | undefined; readonly rules: RuleWalk; readonly isRoot: boolean };

function validateDefault(schema: Schema, { surround, rules, isRoot }: Context, problems: Problems): void {
  const value: unknown = schema.default;
  if (surround === undefined && prune(value, schema, isRoot).unknown.some((path) => !/(?:^|\.)metadata\./.test(path)))
    problems.invalid(value, "must not have unknown fields");
  const stages = [
    () =>
      surround === undefined
        ? validateEmbeddedResources(value, undefined, isRoot ? { ...schema, ...embedded } : schema, problems)
        : validateInResource(value, surround, problems),
    () => validateValue(value, undefined, schema, problems),
    () => rules.visit({ value, old: value, schema, isRoot, ratchets: false }, problems),
    () => rules.visit({ value, old: undefined, schema, isRoot }, problems),
  ];
  const before = problems.found.length;
  for (const stage of stages) if (problems.found.length === before) stage();
}

function validateInResource(value: unknown, surround: Surround, problems: Problems): void {
  const own = new Problems();
  validateEmbeddedResources(surround(value), undefined, embedded, own);
  const found = own.found.map(({ field, message }) => `${field}: ${message}`);
  if (found.length > 0) problems.invalid(value, `must result in valid metadata: ${found.join(", ")}`);
}
