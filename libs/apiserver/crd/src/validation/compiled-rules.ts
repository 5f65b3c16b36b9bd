// Compiles the x-kubernetes-validations of one schema, over the variables `self` and `oldSelf`.
import { Cel, type CelType, type CompileResult, type OpenApiSchema, typeOfSchema } from "@keelson/cel";
import type { Rule, Schema } from "../schema/schema.ts";

export type CompiledRule = {
  readonly rule: Rule;
  readonly condition: CompileResult;
  readonly message: CompileResult | undefined;
  /** A transition rule uses oldSelf. */
  readonly isTransition: boolean;
};

export type CompiledRules = { readonly type: CelType; readonly rules: readonly CompiledRule[] };

/** `isNew`: the definition is being written, rather than served. */
export function compileRules(schema: Schema, { isRoot, isNew }: { isRoot: boolean; isNew: boolean }): CompiledRules {
  const type = typeOfSchema(schema as OpenApiSchema, "selfType", isRoot);
  const rules = (schema["x-kubernetes-validations"] ?? []).map((rule) => {
    const cel = new Cel({ self: type, oldSelf: rule.optionalOldSelf === true ? { kind: "optional", of: type } : type });
    const { messageExpression = "" } = rule;
    const condition = cel.compile(rule.rule, { returns: ["bool"], isNew });
    const message =
      messageExpression === "" ? undefined : cel.compile(messageExpression, { returns: ["string"], isNew });
    return {
      rule,
      condition: reworded(condition, "", "cel expression must evaluate to a bool"),
      message: message && reworded(message, "messageExpression ", "messageExpression must evaluate to a string"),
      isTransition: condition.ok && condition.program.uses("oldSelf"),
    };
  });
  return { type, rules };
}

function reworded(result: CompileResult, prefix: string, wrongType: string): CompileResult {
  if (result.ok) return result;
  return { ok: false, problem: result.problem.startsWith("must evaluate to") ? wrongType : prefix + result.problem };
}
