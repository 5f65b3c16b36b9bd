// In a stored CRD, the schemas below `items` and `additionalProperties` may never have been checked. A field of the wrong
// type there, such as `required: true`, is dropped when the CRD is read, so that it is still served and can be updated.
import { isJsonObject, type JsonObject } from "../object/json.ts";
import { conform } from "./conform.ts";

/** Returns `crd` itself if nothing is wrong with it. */
export function repairSchemas(crd: JsonObject): JsonObject {
  const { spec } = crd;
  if (!isJsonObject(spec) || !Array.isArray(spec["versions"])) return crd;
  if (conform(crd, "apiextensions.v1.CustomResourceDefinition").ok) return crd;
  const versions = spec["versions"].filter(isJsonObject).map((version) => {
    const { schema } = version;
    if (!isJsonObject(schema) || !isJsonObject(schema["openAPIV3Schema"])) return version;
    return { ...version, schema: { openAPIV3Schema: repair(schema["openAPIV3Schema"]) } };
  });
  return { ...crd, spec: { ...spec, versions } };
}

const holdingOne: ReadonlySet<string> = new Set(["additionalProperties", "items", "not"]);
const holdingList: ReadonlySet<string> = new Set(["allOf", "anyOf", "oneOf"]);

function repair(schema: JsonObject): JsonObject {
  const fields = Object.entries(schema).map(([name, value]) => {
    if (holdingOne.has(name) && isJsonObject(value)) return [name, repair(value)] as const;
    if (holdingList.has(name) && Array.isArray(value)) return [name, value.filter(isJsonObject).map(repair)] as const;
    if (name !== "properties" || !isJsonObject(value)) return [name, value] as const;
    const properties = Object.entries(value).map(
      ([key, inner]) => [key, isJsonObject(inner) ? repair(inner) : {}] as const,
    );
    return [name, Object.fromEntries(properties)] as const;
  });
  return Object.fromEntries(
    fields.filter(([name, value]) => conform({ [name]: value }, "apiextensions.v1.JSONSchemaProps").ok),
  );
}
