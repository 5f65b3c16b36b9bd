// Chooses the admission plug-in whose decision is made again, for a controller that cannot create a pod.
import type { Finding } from "@keelson/findings";
import { builtinRef } from "@keelson/history";
import { type AdmissionCheck, limitRangeCheck, podSecurityCheck, policyCheck, quotaCheck } from "./admission.ts";
import type { DiagnosisContext } from "./counterfactual.ts";
import { limitRangesOf } from "./limit-ranges.ts";
import { backendsOf } from "./services.ts";
import { findWebhook, webhookCheck } from "./webhooks.ts";
import type { Subject } from "./workload.ts";

const outOfRange = /usage per (?:Container|Pod)|limit to request ratio/;

/** `finding` names what rejects the pod, or is the controller's own finding if nothing is named. */
export async function checkFor(context: DiagnosisContext, subject: Subject, finding: Finding): Promise<AdmissionCheck> {
  const { namespace } = subject.workload;
  const { present } = context;
  const { reason, ref, facts } = finding;
  if (reason === "QuotaExceeded") return quotaCheck(context, subject, ref);
  if (reason === "LimitRangeViolated" || outOfRange.test(facts.error ?? "")) return limitRangeCheck(namespace);
  if (reason === "PodSecurityViolated") return podSecurityCheck(namespace);
  if (reason === "PolicyDenied") {
    const bindings = "validatingadmissionpolicybindings.admissionregistration.k8s.io";
    return policyCheck(context, namespace, { policy: ref, binding: builtinRef(bindings, "", facts.binding ?? "") });
  }
  const webhook = facts.webhook === undefined ? undefined : await findWebhook(present, facts.webhook);
  if (webhook === undefined) return { dependencies: [limitRangesOf(namespace)], admits: undefined };
  const hasNoBackend = webhook.service !== undefined && (await backendsOf(present, webhook.service)).length === 0;
  const failure = reason === "WebhookDenied" ? "denied" : hasNoBackend ? "no-backend" : "failed";
  return webhookCheck(present, webhook, { namespace, failure });
}
