// Makes the declared types known to the type checker.
import type { Environment } from "@marcbachmann/cel-js";
import { type CelType, celTypeName, fieldsOf } from "./cel-type.ts";
import { typeDepthMax } from "./limits.ts";

/** Adds `variables` and every type reachable from them to `environment`. */
export function declareVariables(environment: Environment, variables: Readonly<Record<string, CelType>>): Environment {
  const known = new Set<string>();
  for (const type of Object.values(variables)) declareType(environment, type, known, 0);
  for (const [name, type] of Object.entries(variables)) environment.registerVariable(name, celTypeName(type));
  return environment;
}

function declareType(environment: Environment, type: CelType, known: Set<string>, depth: number): void {
  if (type.kind === "list" || type.kind === "map") declareType(environment, type.of, known, depth);
  if (type.kind !== "object" || known.has(type.name)) return;
  known.add(type.name);
  const fields = depth < typeDepthMax ? fieldsOf(type) : {};
  for (const inner of Object.values(fields)) declareType(environment, inner, known, depth + 1);
  const names = Object.entries(fields).map(([field, inner]) => [field, celTypeName(inner)]);
  // These classes exist only for the type checker; no value is an instance of them.
  const name = celTypeName(type);
  environment.registerType(name, { ctor: class {}, fields: Object.fromEntries(names) });
  environment.registerOperator(`${name} == ${name}`, () => false);
}
