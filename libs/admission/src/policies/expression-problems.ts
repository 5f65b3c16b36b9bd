// Validates the CEL expressions of admission policies and webhook configurations when they are written.
import { Cel, type CelType } from "@keelson/cel";
import type {
  FieldProblem,
  KubeObject,
  MatchCondition,
  MutatingAdmissionPolicy,
  MutatingWebhookConfiguration,
  ValidatingAdmissionPolicy,
  Variable,
} from "@keelson/api";
import { mutationStructs } from "./mutating.ts";
import { conditionVariables, policyVariables } from "./subject-values.ts";

type Kinds = readonly CelType["kind"][];

/** Returns no problems for other kinds. */
export function expressionProblems(object: KubeObject): readonly FieldProblem[] {
  switch (object.kind) {
    case "ValidatingAdmissionPolicy":
      return validatingProblems(object as ValidatingAdmissionPolicy);
    case "MutatingAdmissionPolicy":
      return mutatingProblems(object as MutatingAdmissionPolicy);
    case "MutatingWebhookConfiguration":
    case "ValidatingWebhookConfiguration":
      return webhookProblems(object as MutatingWebhookConfiguration);
    default:
      return [];
  }
}

function webhookProblems({ webhooks = [] }: MutatingWebhookConfiguration): readonly FieldProblem[] {
  if (webhooks.every(({ matchConditions = [] }) => matchConditions.length === 0)) return [];
  const cel = new Cel(conditionVariables);
  return webhooks.flatMap(({ matchConditions = [] }, index) =>
    conditionProblems(cel, matchConditions, `webhooks[${index}]`),
  );
}

function conditionProblems(cel: Cel, conditions: readonly MatchCondition[], path: string): readonly FieldProblem[] {
  return conditions.flatMap(({ expression }, index) =>
    problemOf(cel, expression, ["bool"], `${path}.matchConditions[${index}].expression`),
  );
}

type Common = {
  readonly paramKind?: object | undefined;
  readonly matchConditions?: readonly MatchCondition[] | undefined;
  readonly variables?: readonly Variable[] | undefined;
};

/** Validates match conditions, variables, and the expressions that may reference any variable. */
function commonProblems(
  spec: Common,
  structs: readonly string[],
): { readonly cel: Cel; readonly problems: FieldProblem[] } {
  const declared = policyVariables(spec.paramKind !== undefined);
  const fields: Record<string, CelType> = {};
  const celNow = (): Cel =>
    new Cel(
      { ...declared, variables: { kind: "object", name: "kubernetes.variables", fields: { ...fields } } },
      { structs },
    );
  const problems = [...conditionProblems(new Cel(declared), spec.matchConditions ?? [], "spec")];
  // A variable may reference earlier ones.
  for (const [index, { name, expression }] of (spec.variables ?? []).entries()) {
    problems.push(...problemOf(celNow(), expression, undefined, `spec.variables[${index}].expression`));
    fields[name] = { kind: "dyn" };
  }
  return { cel: celNow(), problems };
}

function validatingProblems({ spec = {} }: ValidatingAdmissionPolicy): readonly FieldProblem[] {
  const { cel, problems } = commonProblems(spec, []);
  for (const [index, { expression, messageExpression = "" }] of (spec.validations ?? []).entries()) {
    const path = `spec.validations[${index}]`;
    problems.push(...problemOf(cel, expression, ["bool"], `${path}.expression`));
    if (messageExpression !== "")
      problems.push(...problemOf(cel, messageExpression, ["string"], `${path}.messageExpression`));
  }
  for (const [index, { valueExpression }] of (spec.auditAnnotations ?? []).entries())
    problems.push(
      ...problemOf(cel, valueExpression, ["string", "null"], `spec.auditAnnotations[${index}].valueExpression`),
    );
  return problems;
}

function mutatingProblems({ spec = {} }: MutatingAdmissionPolicy): readonly FieldProblem[] {
  const { cel, problems } = commonProblems(spec, mutationStructs);
  for (const [index, { patchType, applyConfiguration, jsonPatch }] of (spec.mutations ?? []).entries()) {
    const [field, expression = ""] =
      patchType === "JSONPatch"
        ? ["jsonPatch", jsonPatch?.expression]
        : ["applyConfiguration", applyConfiguration?.expression];
    const returns: Kinds = field === "jsonPatch" ? ["list"] : ["map"];
    problems.push(...problemOf(cel, expression, returns, `spec.mutations[${index}].${field}.expression`));
  }
  return problems;
}

function problemOf(cel: Cel, expression: string, returns: Kinds | undefined, field: string): readonly FieldProblem[] {
  if (expression.trim() === "")
    return [{ type: "FieldValueRequired", field, message: "Required value: expression is not specified" }];
  const compiled = cel.compile(expression, returns === undefined ? {} : { returns });
  if (compiled.ok) return [];
  const message = `Invalid value: ${JSON.stringify(expression)}: ${compiled.problem}`;
  return [{ type: "FieldValueInvalid", field, message }];
}
