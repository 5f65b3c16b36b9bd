// Admission for requests that store no object of their own: bindings, evictions and token requests (CREATE), and
// connections to pods, Services and nodes (CONNECT, with their options as the object).
import type { JsonObject, Kind, KubeObject } from "@keelson/api";
import type { WriteOptions } from "@keelson/rest";
import type { Admission } from "../admission/admission.ts";
import { requestAttributesOf } from "../admission/request-attributes.ts";
import type { Outcome } from "../outcome.ts";
import type { RequestContext } from "../request/request-context.ts";

export type AdmitOtherParts = { readonly admission: Admission };

type NonStoredRequest = {
  readonly operation: "CREATE" | "CONNECT";
  readonly subresource: string;
  readonly object: KubeObject;
};

/** Returns the object as mutated by admission. */
export async function admitOther(
  parts: AdmitOtherParts,
  context: RequestContext,
  kind: Kind,
  other: NonStoredRequest,
  options?: WriteOptions,
): Promise<Outcome<KubeObject>> {
  const asking = requestAttributesOf(context, "CreateOptions", options ?? { dryRun: false });
  const { name, namespace } = context.info;
  const request = { ...asking, ...other, kind, name, namespace: kind.namespaced ? namespace : "", old: undefined };
  const admitted = await parts.admission.mutate(request);
  if (!admitted.ok) return admitted;
  const refused = await parts.admission.validate({ ...request, object: admitted.value });
  return refused === undefined ? admitted : { ok: false, status: refused };
}

const flags: ReadonlySet<string> = new Set(["stderr", "stdin", "stdout", "tty"]);

/** Converts a connect request's query to its options object, such as `PodExecOptions`. */
export function connectOptions(kind: string, { query }: RequestContext): KubeObject {
  // Plugins expect every object to have metadata. It is not passed on to webhooks or policies.
  const options: Record<string, JsonObject[string]> = { kind, apiVersion: "v1", metadata: {} };
  for (const [name, values] of query) {
    const [first = ""] = values;
    if (name === "command") options[name] = values;
    else if (name === "ports") options[name] = values.flatMap((value) => value.split(",").map(Number));
    else if (name === "container" || name === "path") options[name] = first;
    else if (flags.has(name)) options[name] = ["1", "true"].includes(first);
  }
  return options as unknown as KubeObject;
}
