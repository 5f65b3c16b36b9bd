// Type-checks a policy's expressions against the kinds that its rules match. The warnings go into the policy's status.
import { Cel, type CelType, typeOfDefinition } from "@keelson/cel";
import type { ExpressionWarning, Kind, ValidatingAdmissionPolicySpec } from "@keelson/api";
import { policyVariables } from "./subject-values.ts";

/** Maximum number of kinds checked. Wildcard rules are not checked. */
const kindsMax = 10;

/** Warnings for every validation and message; `kinds` are those that are served. */
export function typeWarnings(
  spec: ValidatingAdmissionPolicySpec,
  kinds: readonly Kind[],
): readonly ExpressionWarning[] {
  const checkers = kindsOf(spec, kinds).map((kind) => ({ kind, cel: checkerFor(spec, kind) }));
  return (spec.validations ?? []).flatMap(({ expression, messageExpression = "" }, index) =>
    [
      { text: expression, field: "expression" },
      { text: messageExpression, field: "messageExpression" },
    ].flatMap(({ text, field }) => {
      const found = text === "" ? "" : checkers.map(({ kind, cel }) => problemOf(cel, kind, text)).join("");
      return found === "" ? [] : [{ fieldRef: `spec.validations[${index}].${field}`, warning: found }];
    }),
  );
}

function kindsOf({ matchConstraints }: ValidatingAdmissionPolicySpec, kinds: readonly Kind[]): readonly Kind[] {
  const named = (matchConstraints?.resourceRules ?? []).flatMap(
    ({ apiGroups = [], apiVersions = [], resources = [] }) =>
      kinds.filter(
        ({ group, version, resource, definition }) =>
          definition !== undefined &&
          apiGroups.includes(group) &&
          apiVersions.includes(version) &&
          resources.includes(resource),
      ),
  );
  return [...new Set(named)].slice(0, kindsMax);
}

function checkerFor(spec: ValidatingAdmissionPolicySpec, { definition = "" }: Kind): Cel {
  const object = typeOfDefinition(definition);
  const fields = Object.fromEntries((spec.variables ?? []).map(({ name }) => [name, { kind: "dyn" } as CelType]));
  return new Cel({
    ...policyVariables(spec.paramKind !== undefined),
    object,
    oldObject: object,
    variables: { kind: "object", name: "kubernetes.variables", fields },
  });
}

function problemOf(cel: Cel, { group, version, kind }: Kind, expression: string): string {
  const compiled = cel.compile(expression);
  if (compiled.ok) return "";
  const where = `${group === "" ? "" : `${group}/`}${version}, Kind=${kind}`;
  return `${where}: ${compiled.problem.replace(/^compilation failed: /, "")}\n`;
}
