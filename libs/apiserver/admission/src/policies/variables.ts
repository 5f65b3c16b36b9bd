// A policy's `variables`: each is evaluated lazily, once, and may reference earlier ones.
import type { Cel } from "@keelson/cel";
import { EvaluationFailure } from "@keelson/cel";

export type NamedProgram = { readonly name: string; readonly program: ReturnType<Cel["compile"]> };

/** The value of `variables`; what the variables cost is taken from `budget`. */
export function lazyVariables(
  programs: readonly NamedProgram[],
  values: Readonly<Record<string, unknown>>,
  budget: { left: number },
): () => object {
  const variables = Object.create(null) as object;
  const all = { ...values, variables: () => variables };
  for (const { name, program } of programs) {
    const done: { readonly value: unknown }[] = [];
    Object.defineProperty(variables, name, {
      enumerable: true,
      get: (): unknown => {
        if (done[0] !== undefined) return done[0].value;
        const result = program.ok ? program.program.run(all, { costMax: budget.left }) : { ...program, cost: 0 };
        budget.left -= result.cost;
        if (!result.ok)
          throw new EvaluationFailure(
            `composited variable ${JSON.stringify(name)} fails to evaluate: ${result.problem}`,
          );
        done.push({ value: result.value });
        return result.value;
      },
    });
  }
  return () => variables;
}
