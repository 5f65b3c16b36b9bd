// Converts CustomResourceDefinitions from v1beta1, the version at which upstream's API server still stores them. In
// v1beta1, settings common to all versions are top-level fields.
import { isJsonObject, type JsonObject, type JsonValue } from "../object/json.ts";

export const oldDefinitionVersion = "apiextensions.k8s.io/v1beta1";

/** The same definition at v1. */
export function definitionFromV1beta1(object: JsonObject): JsonObject {
  const { versions, version, validation, subresources, additionalPrinterColumns, selectableFields, ...rest } = fields(
    object["spec"],
  );
  const { preserveUnknownFields, conversion, ...spec } = rest;
  const common = { schema: validation, subresources, additionalPrinterColumns, selectableFields };
  const listed =
    Array.isArray(versions) && versions.length > 0 ? versions : [{ name: version, served: true, storage: true }];
  return {
    ...object,
    apiVersion: "apiextensions.k8s.io/v1",
    spec: {
      ...spec,
      ...(preserveUnknownFields === true ? { preserveUnknownFields } : {}),
      ...(conversion === undefined ? {} : { conversion: conversionOf(fields(conversion)) }),
      versions: listed.map((one) => versionOf({ ...common, ...fields(one) })),
    },
  } as JsonObject;
}

function versionOf({ additionalPrinterColumns: columns, ...version }: JsonObject): JsonObject {
  if (!Array.isArray(columns)) return version;
  const renamed = columns.map((column) => {
    const { JSONPath, ...rest } = fields(column);
    return { ...rest, jsonPath: JSONPath ?? "" };
  });
  return { ...version, additionalPrinterColumns: renamed };
}

function conversionOf({ webhookClientConfig, conversionReviewVersions, ...conversion }: JsonObject): JsonObject {
  if (conversion["strategy"] !== "Webhook") return conversion;
  return { ...conversion, webhook: { clientConfig: webhookClientConfig, conversionReviewVersions } } as JsonObject;
}

function fields(value: JsonValue | undefined): JsonObject {
  return isJsonObject(value) ? value : {};
}
