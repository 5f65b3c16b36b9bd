// Conversion webhooks: builds the ConversionReview and validates the response. A webhook may not change any metadata
// except labels and annotations.
import {
  type CustomKind,
  type CustomResourceDefinition,
  isJsonObject,
  jsonEqual,
  type KubeObject,
  parseJson,
} from "@keelson/api";

export type ConversionWebhook = NonNullable<CustomKind["conversion"]>;

/** Supported ConversionReview versions, preferred first. */
const reviewVersions = ["v1", "v1beta1"];

/** Undefined if the conversion strategy is None. */
export function conversionWebhookOf({ spec }: CustomResourceDefinition): ConversionWebhook | undefined {
  return spec.conversion?.strategy === "Webhook" ? spec.conversion.webhook : undefined;
}

export function conversionReview(
  { conversionReviewVersions }: ConversionWebhook,
  request: { readonly uid: string; readonly desiredAPIVersion: string; readonly objects: readonly KubeObject[] },
): object {
  const version = conversionReviewVersions.find((one) => reviewVersions.includes(one)) ?? "v1";
  return { kind: "ConversionReview", apiVersion: `apiextensions.k8s.io/${version}`, request };
}

export type Converted =
  | { readonly ok: true; readonly objects: readonly KubeObject[] }
  | { readonly ok: false; readonly problem: string };

/** The converted objects in the response `body`, each with its original metadata restored. */
export function readConversion(
  body: string,
  asked: { readonly uid: string; readonly desiredAPIVersion: string; readonly objects: readonly KubeObject[] },
): Converted {
  const refuse = (problem: string): Converted => ({ ok: false, problem });
  const parsed = parseJson(body);
  const response = parsed.ok && isJsonObject(parsed.value) ? parsed.value["response"] : undefined;
  if (!isJsonObject(response)) return refuse("invalid response: no response");
  if (response["uid"] !== asked.uid)
    return refuse(`expected response.uid=${JSON.stringify(asked.uid)}, got ${JSON.stringify(response["uid"] ?? "")}`);
  const result = isJsonObject(response["result"]) ? response["result"] : {};
  if (result["status"] !== "Success")
    return refuse(typeof result["message"] === "string" ? result["message"] : "the webhook did not report success");
  const objects = response["convertedObjects"];
  if (!Array.isArray(objects) || objects.length !== asked.objects.length)
    return refuse(`returned ${Array.isArray(objects) ? objects.length : 0} objects, expected ${asked.objects.length}`);
  const out: KubeObject[] = [];
  for (const [index, original] of asked.objects.entries()) {
    const made = restored(objects[index], original, asked.desiredAPIVersion);
    if (typeof made === "string") return refuse(`returned invalid converted object at index ${index}: ${made}`);
    out.push(made);
  }
  return { ok: true, objects: out };
}

function restored(made: unknown, original: KubeObject, apiVersion: string): KubeObject | string {
  if (!isJsonObject(made) || !isJsonObject(made["metadata"])) return "it has no metadata";
  if (made["apiVersion"] !== apiVersion) return `invalid groupVersion (should be ${apiVersion})`;
  if (made["kind"] !== original.kind) return `invalid kind (should be ${original.kind ?? ""})`;
  const { metadata } = made;
  for (const field of ["name", "namespace", "uid"] as const)
    if (!jsonEqual(metadata[field], original.metadata[field])) return `metadata.${field} must not be changed`;
  const { labels: _labels, annotations: _annotations, ...kept } = original.metadata;
  const { labels, annotations } = metadata as KubeObject["metadata"];
  return {
    ...made,
    metadata: {
      ...kept,
      ...(labels === undefined ? {} : { labels }),
      ...(annotations === undefined ? {} : { annotations }),
    },
  } as KubeObject;
}
