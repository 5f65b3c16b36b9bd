// Warnings about a definition that is valid, but has parts without effect.
import type { CustomResourceDefinition } from "@keelson/api";
import { parseJsonPath } from "../schema/json-path.ts";
import { itemsOf, levelsOf, type Schema } from "../schema/schema.ts";
import { formatOf } from "../validation/formats.ts";

/** Only about what `old` does not have. */
export function definitionWarnings(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition | undefined,
): readonly string[] {
  const found = warningsOf(definition);
  const known = old === undefined || found.size === 0 ? new Set() : warningsOf(old);
  return [...found].filter((warning) => !known.has(warning));
}

function warningsOf({ spec }: CustomResourceDefinition): ReadonlySet<string> {
  const schemas = spec.versions.flatMap(({ schema }) => levelsOf(schema?.openAPIV3Schema ?? {}).flat());
  const columns = spec.versions.flatMap(({ additionalPrinterColumns = [] }) => additionalPrinterColumns);
  const unreadable = columns.filter(({ jsonPath }) => parseJsonPath(jsonPath) === undefined);
  return new Set([
    ...schemas.flatMap(schemaWarnings),
    ...unreadable.map(
      ({ name }) => `printer column ${JSON.stringify(name)} is stored and has no effect: its jsonPath cannot be parsed`,
    ),
  ]);
}

function schemaWarnings(schema: Schema): readonly string[] {
  const { format = "" } = schema;
  if (format !== formatOf(schema)) return [`unrecognized format ${JSON.stringify(format)}`];
  const type = schema["x-kubernetes-list-type"] === "set" ? itemsOf(schema)?.type : undefined;
  if (type !== "object" && type !== "array") return [];
  return [
    `x-kubernetes-list-type: set for items of type "${type}" is not supported by server-side apply or CEL validation rules`,
  ];
}
