// MutatingAdmissionPolicy: evaluates mutations, which yield an apply configuration or a JSON patch.
import { Cel, type CelType, celValueOf, expressionsCostMax, jsonOfCelValue } from "@keelson/cel";
import { applyFields, isJsonObject, jsonPatch, type KubeObject, type MutatingAdmissionPolicySpec } from "@keelson/api";
import { compileConditions, type Conditions, evaluationError } from "./conditions.ts";
import { once, policyVariables } from "./subject-values.ts";
import { lazyVariables, type NamedProgram } from "./variables.ts";

export type Mutated =
  /** `object` is the same when nothing was changed or a condition did not hold. */
  { readonly ok: true; readonly object: KubeObject } | { readonly ok: false; readonly problem: string };

type Values = Readonly<Record<string, unknown>>;
type Change = { readonly isPatch: boolean; readonly expression: string; readonly program: ReturnType<Cel["compile"]> };

/** Structures that expressions may build. */
export const mutationStructs = ["Object", "JSONPatch"] as const;

export class CompiledMutation {
  readonly #conditions: Conditions;
  readonly #variables: readonly NamedProgram[];
  readonly #changes: readonly Change[];

  constructor(spec: MutatingAdmissionPolicySpec) {
    const declared = policyVariables(spec.paramKind !== undefined);
    const fields: Record<string, CelType> = {};
    const celNow = (): Cel =>
      new Cel(
        { ...declared, variables: { kind: "object", name: "kubernetes.variables", fields: { ...fields } } },
        { structs: mutationStructs },
      );
    this.#conditions = compileConditions(spec.matchConditions ?? [], new Cel(declared));
    this.#variables = (spec.variables ?? []).map(({ name, expression }) => {
      const program = celNow().compile(expression);
      fields[name] = { kind: "dyn" };
      return { name, program };
    });
    const cel = once(celNow);
    this.#changes = (spec.mutations ?? []).map(({ patchType, applyConfiguration, jsonPatch: patch }) => {
      const isPatch = patchType === "JSONPatch";
      const expression = (isPatch ? patch : applyConfiguration)?.expression ?? "";
      return { isPatch, expression, program: cel().compile(expression) };
    });
  }

  /** Applies the mutations in order. `subjectFor` provides the CEL variables for each intermediate object. */
  mutate(
    object: KubeObject,
    subjectFor: (object: KubeObject) => Values,
    params: KubeObject | undefined,
    definition: string | undefined,
  ): Mutated {
    const budget = { left: expressionsCostMax };
    const given = once(() => celValueOf(params));
    const match = this.#conditions({ ...subjectFor(object), params: given });
    if (match.matches === false) return { ok: true, object };
    if (match.matches === undefined) return { ok: false, problem: match.problem };
    let now = object;
    for (const { isPatch, expression, program } of this.#changes) {
      const subject = { ...subjectFor(now), params: given };
      const values = { ...subject, variables: lazyVariables(this.#variables, subject, budget) };
      const result = program.ok ? program.program.run(values, { costMax: budget.left }) : { ...program, cost: 0 };
      budget.left -= result.cost;
      if (!result.ok) return { ok: false, problem: evaluationError(expression, result.problem) };
      const said = jsonOfCelValue(result.value);
      const changed = isPatch ? patched(now, said) : applied(now, said, definition);
      if (!changed.ok) return changed;
      now = changed.object;
    }
    return { ok: true, object: now };
  }
}

function patched(object: KubeObject, patch: unknown): Mutated {
  const result = jsonPatch(object, patch);
  return result.ok
    ? { ok: true, object: result.value as KubeObject }
    : { ok: false, problem: `error applying JSON Patch: ${result.message}` };
}

function applied(object: KubeObject, configuration: unknown, definition: string | undefined): Mutated {
  if (!isJsonObject(configuration)) return { ok: false, problem: "the expression must return an Object" };
  return { ok: true, object: applyFields(object, configuration, definition) as KubeObject };
}
