// Compiles the CEL expressions by which device classes and claims select devices.
import { compileDeviceSelector } from "@keelson/cel";

/** Why the expression is not a valid selector; undefined if it is one. */
export function deviceSelectorProblem(expression: string): string | undefined {
  const compiled = compileDeviceSelector(expression);
  return compiled.ok ? undefined : compiled.problem;
}
