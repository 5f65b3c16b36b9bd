// Warns about each field, label or annotation without an effect that a write newly sets, whatever the verb. It never
// rejects a request.
import { fieldEffectWarnings, type KubeObject, metadataEffectWarnings } from "@keelson/api";
import type { AdmissionPlugin } from "./admission.ts";

const subresourcesWithSpec: ReadonlySet<string> = new Set(["", "ephemeralcontainers", "resize"]);

export const fieldEffects: AdmissionPlugin = {
  name: "FieldEffects",
  validate: ({ kind: { definition }, operation, subresource, object, old, warnings }) => {
    const isWrite = operation === "CREATE" || operation === "UPDATE";
    if (definition === undefined || !isWrite || !subresourcesWithSpec.has(subresource)) return undefined;
    const found = warningsOf(object, definition);
    const known = new Set(found.length === 0 ? [] : warningsOf(old, definition));
    for (const warning of found) if (!known.has(warning)) warnings.push(warning);
    return undefined;
  },
};

function warningsOf(object: KubeObject | undefined, definition: string): readonly string[] {
  return [...metadataEffectWarnings(object, definition), ...fieldEffectWarnings(object, definition)];
}
