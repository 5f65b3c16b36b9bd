// Encodes responses as YAML, for clients that ask for it. Text that any version of YAML reads as another type is quoted.
import { Document, visit } from "yaml";
import { needsQuotes } from "./yaml-scalars.ts";

/** A JSON value as one YAML document. */
export function formatYaml(value: unknown): string {
  const document = new Document(value, { aliasDuplicateObjects: false, compat: "yaml-1.1" });
  visit(document, {
    Scalar: (_key, scalar) => {
      if (typeof scalar.value === "string" && needsQuotes(scalar.value)) scalar.type = "QUOTE_DOUBLE";
    },
  });
  return document.toString({ lineWidth: 0 });
}
