// Pruning: drops the fields that the schema does not declare, and reports their paths. Follows upstream.
import { conform, emptyObject, isJsonObject } from "@keelson/api";
import { isMap, itemsOf, propertyOf, type Schema, typeFields, valuesOf } from "./schema.ts";

export type Pruned = {
  readonly value: unknown;
  /** Paths of what was dropped. */
  readonly unknown: readonly string[];
  /** Those of them in an object that declares other fields. Server-side apply rejects only these. */
  readonly misspelled: readonly string[];
};

type Dropped = { readonly unknown: string[]; readonly misspelled: string[] };

/** A copy of `value` with only what `schema` declares; `isRoot` for a whole resource, whose metadata always stays. */
export function prune(value: unknown, schema: Schema | undefined, isRoot: boolean): Pruned {
  const dropped: Dropped = { unknown: [], misspelled: [] };
  const root = isRoot ? { ...schema, "x-kubernetes-embedded-resource": true } : schema;
  return { value: pruned(value, { schema: root, path: "", keepsUnknown: false }, dropped), ...dropped };
}

/** An embedded resource's metadata is pruned as ObjectMeta. Values of the wrong type are left for validation. */
function embeddedMetadata(value: unknown, path: string, dropped: Dropped): unknown {
  const conformed = conform(value, "meta.v1.ObjectMeta", { sparse: true });
  if (!conformed.ok) return value;
  for (const field of conformed.unknown) for (const list of Object.values(dropped)) list.push(`${path}.${field}`);
  return conformed.value;
}

type Place = {
  readonly schema: Schema | undefined;
  readonly path: string;
  /** Inside a value whose unknown fields are kept; declared ones are pruned again. */
  readonly keepsUnknown: boolean;
};

function pruned(value: unknown, place: Place, dropped: Dropped): unknown {
  const { schema, path } = place;
  const keepsUnknown = place.keepsUnknown || schema?.["x-kubernetes-preserve-unknown-fields"] === true;
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    return value.map((item, index) =>
      pruned(item, { schema: items, path: `${path}[${index}]`, keepsUnknown }, dropped),
    );
  }
  if (!isJsonObject(value)) return value;
  const out = emptyObject();
  for (const [name, inner] of Object.entries(value)) {
    const at = path === "" ? name : `${path}.${name}`;
    const declared = propertyOf(schema, name);
    if (schema?.["x-kubernetes-embedded-resource"] === true && typeFields.has(name))
      out[name] = name === "metadata" && path !== "" ? embeddedMetadata(inner, at, dropped) : inner;
    else if (declared !== undefined)
      out[name] = pruned(inner, { schema: declared, path: at, keepsUnknown: false }, dropped);
    else if (schema !== undefined && isMap(schema)) {
      const values = valuesOf(schema);
      const below = { schema: values, path: at, keepsUnknown: values === undefined && keepsUnknown };
      out[name] = pruned(inner, below, dropped);
    } else if (keepsUnknown) out[name] = inner;
    else {
      dropped.unknown.push(at);
      if (schema?.properties !== undefined) dropped.misspelled.push(at);
    }
  }
  return out;
}
