// The counterfactual test for a pod that a webhook rejects, or cannot be asked about. What a webhook would answer is
// unknown, so the test decides only whether it is called, and whether anything is there to answer.
import {
  fieldAt,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  type KubeObject,
  listAt,
  textAt,
  type Labels,
} from "@keelson/api";
import { isWebhookCalled, podCreation, type Webhook, webhookResources, webhooksIn } from "@keelson/findings";
import { builtinRef, type ObjectRef } from "@keelson/history";
import { type AdmissionCheck, labelsOfNamespace, namespaceLabelsDependency, policyDependency } from "./admission.ts";
import { touches } from "./edits.ts";
import { backendDependencies, backendsOf } from "./services.ts";
import type { Dependency } from "./steps.ts";
import type { WhatIf } from "./what-if.ts";

/** The webhook with this name, in any configuration. */
export async function findWebhook(present: WhatIf, name: string): Promise<Webhook | undefined> {
  const configurations = await Promise.all(webhookResources.map((resource) => present.list(resource, "")));
  return webhooksIn(configurations.flat()).find((webhook) => webhook.name === name);
}

/**
 * `no-backend`: no workload is behind its Service. `failed`: the call failed for a reason that the cluster does not
 * show.
 */
export type WebhookFailure = "denied" | "no-backend" | "failed";

export async function webhookCheck(
  present: WhatIf,
  webhook: Webhook,
  { namespace, failure }: { readonly namespace: string; readonly failure: WebhookFailure },
): Promise<AdmissionCheck> {
  const { configuration, definition, service } = webhook;
  const server =
    service && (failure === "no-backend" ? backendDependencies(service) : await serverOf(present, service));
  return {
    isOpaque: failure === "denied",
    rejectsAll: failure === "no-backend",
    dependencies: [
      policyDependency(configuration, "webhooks"),
      namespaceLabelsDependency(namespace),
      ...(server ?? []),
    ],
    admits: async (state, pod) => {
      const object = (await state.get(configuration)) ?? {};
      const then = webhooksIn([{ ref: configuration, object }]).find(({ name }) => name === webhook.name);
      if (then === undefined || !isCalled(then.definition, pod, await labelsOfNamespace(state, namespace))) return true;
      if (failure === "denied") return false;
      if (!then.failsClosed) return true;
      if (failure === "failed")
        return !jsonEqual(fieldAt(then.definition, "clientConfig"), fieldAt(definition, "clientConfig"));
      return then.service === undefined || (await backendsOf(state, then.service)).length > 0;
    },
  };
}

function isCalled(definition: JsonValue, pod: JsonObject, namespaceLabels: Labels): boolean {
  return isWebhookCalled(definition, podCreation, { namespaceLabels, objects: [pod as KubeObject] });
}

/** The server behind a webhook: any change of its Service or of its pods may have changed its answer. */
async function serverOf(present: WhatIf, service: ObjectRef): Promise<readonly Dependency[]> {
  const lead = { weight: 5, reason: "service", text: "it changed the webhook's server", isOpaque: true } as const;
  const refs = [service, ...(await backendsOf(present, service)).map(({ ref }) => ref)];
  return refs.map((ref) => ({
    ref,
    weigh: ({ path }) => (path[0] === "spec" && path[1] !== "replicas" && path[2] !== "metadata" ? lead : undefined),
  }));
}

/** Mutating webhooks and policies change a pod behind its template's back. */
export async function mutatorDependencies(present: WhatIf, pod: JsonObject): Promise<readonly Dependency[]> {
  const namespaceLabels = await labelsOfNamespace(present, textAt(pod, "metadata", "namespace"));
  const lead = {
    weight: 4,
    reason: "policy",
    text: "it can alter new pods",
    isReadAtStart: true,
    isOpaque: true,
  } as const;
  const mutates = (configuration: JsonObject | undefined): boolean =>
    listAt(configuration, "webhooks").some((webhook) => isCalled(webhook, pod, namespaceLabels)) ||
    listAt(configuration, "spec", "matchConstraints", "resourceRules").some((rule) =>
      isCalled({ rules: [rule] }, pod, {}),
    );
  return ["mutatingwebhookconfigurations", "mutatingadmissionpolicies"].map((resource) => ({
    ref: builtinRef(`${resource}.admissionregistration.k8s.io`, "", ""),
    weigh: (edit, { before, after }) => {
      const isCertificate = edit.path.at(-1) === "caBundle";
      return touches(edit, "webhooks", "spec") && !isCertificate && (mutates(before) || mutates(after))
        ? lead
        : undefined;
    },
  }));
}
