// Validates the CEL expressions of admission policies and webhook configurations when they are written.
import { Cel, type CelProgram, type CelType, type CompileOptions } from "@keelson/cel";
import {
  isJsonObject,
  type FieldProblem,
  type KubeObject,
  type MatchCondition,
  type MutatingAdmissionPolicy,
  type MutatingWebhookConfiguration,
  Problems,
  type ValidatingAdmissionPolicy,
  type Variable,
} from "@keelson/api";
import { mutationStructs } from "./mutating.ts";
import { conditionVariables, namespaceType, policyVariables } from "./subject-values.ts";

type Variables = Readonly<Record<string, CelType>>;

type Context = {
  /** The expressions of the stored object. They are held only to what is needed to evaluate them. */
  readonly stored: ReadonlySet<string>;
  readonly declared: Variables;
  /** The types of a policy's `variables`, where they are in scope. */
  readonly variables?: Variables;
  readonly structs?: readonly string[];
};

const struct = (name: string): CelType => ({ kind: "object", name, fields: {} });

/** Returns no problems for other kinds. */
export function expressionProblems(object: KubeObject, old?: KubeObject): readonly FieldProblem[] {
  const problems = new Problems();
  const stored = new Set(expressionsIn(old));
  switch (object.kind) {
    case "ValidatingAdmissionPolicy":
      checkValidating(object as ValidatingAdmissionPolicy, stored, problems.at("spec"));
      break;
    case "MutatingAdmissionPolicy":
      checkMutating(object as MutatingAdmissionPolicy, stored, problems.at("spec"));
      break;
    case "MutatingWebhookConfiguration":
    case "ValidatingWebhookConfiguration":
      problems
        .at("webhooks")
        .each((object as MutatingWebhookConfiguration).webhooks, ({ matchConditions }, at) =>
          checkConditions(matchConditions, { stored, declared: conditionVariables }, at),
        );
      break;
    default:
  }
  return problems.found;
}

function expressionsIn(value: unknown): readonly string[] {
  if (Array.isArray(value)) return value.flatMap(expressionsIn);
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([field, inner]) =>
    typeof inner === "string" && /^(?:e|messageE|valueE)xpression$/.test(field) ? [inner] : expressionsIn(inner),
  );
}

function checkConditions(
  conditions: readonly MatchCondition[] | undefined,
  context: Context,
  problems: Problems,
): void {
  problems
    .at("matchConditions")
    .each(conditions, ({ expression }, at) => check(expression, ["bool"], context, at.at("expression")));
}

type Common = {
  readonly paramKind?: object | undefined;
  readonly matchConditions?: readonly MatchCondition[] | undefined;
  readonly variables?: readonly Variable[] | undefined;
};

/** Validates match conditions and variables, and returns the context of the expressions that may use any variable. */
function checkCommon(spec: Common, base: Omit<Context, "declared">, problems: Problems): Context {
  const declared = policyVariables(spec.paramKind !== undefined);
  checkConditions(spec.matchConditions, { stored: base.stored, declared }, problems);
  let context: Context = { ...base, declared, variables: {} };
  problems.at("variables").each(spec.variables, ({ name, expression }, at) => {
    // Only mutations can build an Object or a JSONPatch.
    const own = base.stored.has(expression) ? context : { ...context, structs: [] };
    const type = check(expression, undefined, own, at.at("expression"))?.resultType ?? { kind: "dyn" };
    context = { ...context, variables: { ...context.variables, [name]: type } };
  });
  return context;
}

function checkValidating(
  { spec = {} }: ValidatingAdmissionPolicy,
  stored: Context["stored"],
  problems: Problems,
): void {
  const context = checkCommon(spec, { stored }, problems);
  const { authorizer: _, ...withoutAuthorizer } = context.declared;
  problems.at("validations").each(spec.validations, ({ expression, messageExpression = "" }, at) => {
    check(expression, ["bool"], context, at.at("expression"));
    const declared = stored.has(messageExpression) ? context.declared : withoutAuthorizer;
    if (messageExpression !== "")
      check(messageExpression, ["string"], { ...context, declared }, at.at("messageExpression"));
  });
  problems
    .at("auditAnnotations")
    .each(spec.auditAnnotations, ({ valueExpression }, at) =>
      check(valueExpression, ["string", "null"], context, at.at("valueExpression")),
    );
}

function checkMutating({ spec = {} }: MutatingAdmissionPolicy, stored: Context["stored"], problems: Problems): void {
  const context = checkCommon(spec, { stored, structs: mutationStructs }, problems);
  problems.at("mutations").each(spec.mutations, ({ patchType, applyConfiguration, jsonPatch }, at) => {
    const isPatch = patchType === "JSONPatch";
    const { expression = "" } = (isPatch ? jsonPatch : applyConfiguration) ?? {};
    const type: CelType = isPatch ? { kind: "list", of: struct("JSONPatch") } : struct("Object");
    const returns = stored.has(expression) ? undefined : [type];
    check(expression, returns, context, at.at(isPatch ? "jsonPatch" : "applyConfiguration").at("expression"));
  });
}

function check(
  expression: string,
  returns: CompileOptions["returns"],
  context: Context,
  problems: Problems,
): CelProgram | undefined {
  if (expression.trim() === "") {
    problems.required("expression is not specified");
    return undefined;
  }
  const isNew = !context.stored.has(expression);
  const cel = new Cel(variablesOf(context, isNew), { structs: context.structs ?? [] });
  const compiled = cel.compile(expression, { isNew, ...(returns === undefined ? {} : { returns }) });
  if (compiled.ok) return compiled.program;
  problems.invalid(expression, compiled.problem);
  return undefined;
}

/** At run time, and so for a stored expression, `namespaceObject` and each variable are dynamic. */
function variablesOf({ declared, variables }: Context, isNew: boolean): Variables {
  const types = isNew ? { ...declared, namespaceObject: namespaceType } : declared;
  if (variables === undefined) return types;
  const fields = isNew
    ? variables
    : Object.fromEntries(Object.keys(variables).map((name) => [name, { kind: "dyn" } as const]));
  return { ...types, variables: { kind: "object", name: "kubernetes.variables", fields } };
}
