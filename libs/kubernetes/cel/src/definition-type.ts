// The built-in definitions of Kubernetes as CEL types, for expressions that are checked against a known kind.
import { type Definition, findDefinition, type ValueType } from "@keelson/api";
import type { CelType } from "./cel-type.ts";

const dyn: CelType = { kind: "dyn" };

/** The type of a definition such as `apps.v1.Deployment`; `dyn` for an unknown one. */
export function typeOfDefinition(name: string): CelType {
  const found = findDefinition(name);
  return found?.fields === undefined ? dyn : typeOfFields(found, found.fields);
}

function typeOfFields({ name }: Definition, fields: NonNullable<Definition["fields"]>): CelType {
  return {
    kind: "object",
    // Type names of CEL have no empty parts and no dashes.
    name: `kubernetes.${name.replaceAll(/[^A-Za-z0-9.]/g, "_")}`,
    // Definitions may contain themselves.
    fields: () => Object.fromEntries([...fields].map(([field, { type }]) => [field, typeOfValue(type)])),
  };
}

function typeOfValue(type: ValueType): CelType {
  switch (type.of) {
    case "definition":
      return typeOfDefinition(type.name);
    case "list":
      return { kind: "list", of: typeOfValue(type.item) };
    case "map":
      return { kind: "map", of: typeOfValue(type.item) };
    case "scalar":
      return typeOfScalar(type.scalar);
  }
}

function typeOfScalar(scalar: Extract<ValueType, { of: "scalar" }>["scalar"]): CelType {
  switch (scalar) {
    case "boolean":
      return { kind: "bool" };
    case "int32":
    case "int64":
    case "integer":
      return { kind: "int" };
    case "number":
    case "double":
      return { kind: "double" };
    case "object":
      return dyn;
    case "string":
    case "bytes":
      return { kind: "string" };
  }
}
