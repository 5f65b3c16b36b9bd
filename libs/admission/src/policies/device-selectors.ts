// Compiles the CEL expressions by which device classes and claims select devices.
import { Cel, type CelType } from "@keelson/cel";

/** By the driver's domain, then by name. */
const properties: CelType = { kind: "map", of: { kind: "map", of: { kind: "dyn" } } };

const device: CelType = {
  kind: "object",
  name: "kubernetes.DRADevice",
  fields: {
    driver: { kind: "string" },
    attributes: properties,
    capacity: properties,
    allowMultipleAllocations: { kind: "bool" },
  },
};

/** Why the expression is not a valid selector; undefined if it is one. */
export function deviceSelectorProblem(expression: string): string | undefined {
  const compiled = new Cel({ device }).compile(expression, { returns: ["bool"] });
  return compiled.ok ? undefined : compiled.problem;
}
