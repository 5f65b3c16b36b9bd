// Rebuilding API objects. Verbs never change an object they were given: they build a new one.
import type { KubeObject } from "@keelson/api";

export type ObjectMeta = KubeObject["metadata"];

/** A copy with `change` merged into its metadata; a field set to undefined disappears. */
export function withMeta(
  object: KubeObject,
  change: { readonly [Field in keyof ObjectMeta]?: ObjectMeta[Field] | undefined },
): KubeObject {
  const metadata: Record<string, unknown> = { ...object.metadata };
  for (const name in change) {
    const value = change[name as keyof ObjectMeta];
    if (value !== undefined) metadata[name] = value;
    else if (name in metadata) delete metadata[name];
  }
  return { ...object, metadata: metadata as ObjectMeta };
}

/** A copy with one top-level field replaced; undefined removes it. */
export function withField(object: KubeObject, name: string, value: unknown): KubeObject {
  if (value !== undefined) return { ...object, [name]: value };
  const { [name]: _, ...rest } = object;
  return rest as KubeObject;
}
