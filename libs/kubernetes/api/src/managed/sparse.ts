// Conforms an apply configuration to its kind without filling in any absent fields.
import { conform, type Conformed } from "../decode/conform.ts";
import type { Kind } from "../kinds/kind.ts";
import type { JsonObject } from "../object/json.ts";

export function sparse({ definition, custom }: Kind, configuration: JsonObject): Conformed {
  if (definition !== undefined) return conform(configuration, definition, { sparse: true });
  // A custom resource's metadata is always ObjectMeta, regardless of its schema.
  const metadata = conform(configuration["metadata"] ?? {}, "meta.v1.ObjectMeta", { sparse: true });
  if (!metadata.ok) return metadata;
  const whole = { ...configuration, metadata: metadata.value as JsonObject };
  const { value, unknown } = custom?.conform(whole, { sparse: true }) ?? { value: whole, unknown: [] };
  const all = [...metadata.unknown.map((path) => `metadata.${path}`), ...unknown];
  return { ok: true, value: { ...value }, unknown: all, problems: [] };
}
