// The one path through admission, for resources and subresources. Whatever a request does, it does with what this
// returns, never with the body that the client sent.
import type { KubeObject } from "@keelson/api";
import type { Admission, AdmissionRequest } from "../admission/admission.ts";
import type { Outcome } from "../outcome.ts";

export type AdmitParts = { readonly admission: Admission };

/** Adds what the server sets to a mutated object, and validates it. The result can carry more than the object. */
export type Complete<Completed> = (mutated: KubeObject) => Promise<Outcome<Completed>> | Outcome<Completed>;

/** Runs the mutating plugins, then `complete`, then the validating plugins, which see the completed object. */
export async function admit<Completed extends { readonly object: KubeObject }>(
  { admission }: AdmitParts,
  request: AdmissionRequest,
  complete: Complete<Completed>,
): Promise<Outcome<Completed>> {
  const mutated = await admission.mutate(request);
  if (!mutated.ok) return mutated;
  const completed = await complete(mutated.value);
  if (!completed.ok) return completed;
  const { object } = completed.value;
  // The name of a new object can come from a webhook, or be generated.
  const isNew = request.operation === "CREATE" && request.subresource === "";
  const name = isNew ? (object.metadata.name ?? "") : request.name;
  const refused = await admission.validate({ ...request, name, object });
  return refused === undefined ? completed : { ok: false, status: refused };
}

/** The `Complete` of a request to which the server adds nothing. */
export function asMutated(object: KubeObject): Outcome<{ readonly object: KubeObject }> {
  return { ok: true, value: { object } };
}
