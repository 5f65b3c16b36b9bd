// Which webhooks a request is sent to: rules, selectors and match conditions.
import { compileConditions, type Conditions, isSelected, matchedKind, subjectValues } from "@keelson/admission";
import { forbidden, type Kind, type MutatingWebhook, objectsAt, type ValidatingWebhook } from "@keelson/api";
import type { Authorizer } from "../auth/authorizer.ts";
import type { Outcome } from "../outcome.ts";
import type { Lookup } from "../storage/lookup.ts";
import type { AdmissionRequest } from "./admission.ts";
import { createAuthorize } from "./authorize-expressions.ts";
import { isExempt } from "./exempt.ts";
import { type ConvertParts, convertRequest, equivalentsOf, namespaceLabelsOf, targetOf } from "./subject.ts";

export type HookParts = ConvertParts & {
  readonly lookup: Lookup;
  readonly manifests: Pick<Lookup, "all">;
  readonly kinds: () => readonly Kind[];
  readonly authorizer: Authorizer;
};

export type Webhook = ValidatingWebhook & Pick<MutatingWebhook, "reinvocationPolicy">;

export type Hook = { readonly id: string; readonly configuration: string; readonly webhook: Webhook };

/** The webhooks that may see `kind`: those from files, then those of the API, each ordered by their configuration's name. */
export function hooksIn({ lookup, manifests }: HookParts, resource: string, kind: Kind): readonly Hook[] {
  const stored = isExempt(kind) ? [] : lookup.all(resource);
  return manifests
    .all(resource)
    .concat(stored)
    .flatMap((entry) =>
      objectsAt(entry, "webhooks").map((webhook, index) => ({
        id: `${resource}/${entry.metadata.uid ?? ""}/${index}`,
        configuration: entry.metadata.name ?? "",
        webhook: webhook as unknown as Webhook,
      })),
    );
}

/** The kind in which to send the request to the webhook; undefined if the webhook does not match. */
export async function kindFor(
  parts: HookParts,
  { webhook }: Hook,
  request: AdmissionRequest,
): Promise<Outcome<Kind | undefined>> {
  const none = { ok: true as const, value: undefined };
  const equivalents = equivalentsOf(request.kind, parts.kinds);
  const kinds = { asked: request.kind, equivalents, policy: webhook.matchPolicy };
  const kind = matchedKind(webhook.rules ?? [], targetOf(request), kinds);
  if (kind === undefined) return none;
  const objects = [request.operation === "DELETE" ? undefined : request.object, request.old];
  const namespaceLabels = await namespaceLabelsOf(parts.lookup, request);
  if (!isSelected(webhook, { namespaceLabels, objects })) return none;
  if ((webhook.matchConditions ?? []).length === 0) return { ok: true, value: kind };
  const authorize = createAuthorize(parts, request.user);
  const seen = await convertRequest(parts, request, kind);
  if (!seen.ok) return seen;
  const match = conditionsOf(webhook)(subjectValues({ about: seen.value.subject, namespace: undefined, authorize }));
  if (match.matches !== undefined) return match.matches ? { ok: true, value: kind } : none;
  if (webhook.failurePolicy === "Ignore") return none;
  return { ok: false, status: forbidden(request.kind, request.name, match.problem) };
}

/** Compiled once for each revision of a configuration. */
const compiled = new WeakMap<Webhook, Conditions>();

function conditionsOf(webhook: Webhook): Conditions {
  const known = compiled.get(webhook) ?? compileConditions(webhook.matchConditions ?? []);
  compiled.set(webhook, known);
  return known;
}
