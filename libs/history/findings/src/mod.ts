// The one model of what is wrong with a cluster: a pure function from its objects, Events and log lines to findings.
export type { Found, ObjectRef, ResourceRef } from "./cluster/object-ref.ts";
export { diagnose } from "./diagnose.ts";
export { needsOf } from "./graph/edges.ts";
export type { Checked, Diagnosis, Evidence, Finding, Unknown } from "./finding.ts";
export { isProblem } from "./finding.ts";
export type { Input, Log, LogRequest, LogSource, Read, Scope, ServedKind, Unreadable } from "./input.ts";
export { logsWorthReading, wantedLogs } from "./logs/requests.ts";
export type { SignKind } from "./logs/signs.ts";
export { signOf } from "./logs/signs.ts";
export type { Reason } from "./reasons.ts";
export type { SharedValues } from "./strip.ts";
export { strip } from "./strip.ts";
export { wantedResources } from "./wanted.ts";

// How the rules read pods, Services and policies. The history tries the same tests on earlier states.
export { inventoryIn } from "./cluster/inventory.ts";
export type { Connection } from "./cluster/network-policies.ts";
export { denyingPolicies, dnsServer } from "./cluster/network-policies.ts";
export { builtinRef, displayName, isResource, refKey } from "./cluster/object-ref.ts";
export {
  containerIn,
  containersOf,
  containerStatusesOf,
  declaredPortsOf,
  declaredTargetOf,
  hasTargetPort,
  isFinished,
  isReady,
  labelsOf,
} from "./cluster/pods.ts";
export { binds, rulesOfRole } from "./cluster/rbac.ts";
export type { Need, Reference } from "./cluster/references.ts";
export { accountOf, admissionNeedsOf, referencesOf, satisfies, startNeedsOf } from "./cluster/references.ts";
export { selects } from "./cluster/services.ts";
export type { Webhook } from "./cluster/webhooks.ts";
export { isWebhookCalled, podCreation, webhookResources, webhooksIn } from "./cluster/webhooks.ts";
export { replicasOf, templateOf, templatePathOf } from "./cluster/workloads.ts";
export { rootCertificates } from "./cluster/settings.ts";
export { ReferenceGraph, type Use } from "./graph/reference-graph.ts";
export { logBytesMax } from "./limits.ts";
export { isMissingLog } from "./logs/lines.ts";
export { hostOfVolume } from "./needs/lost-node.ts";
export { presentable } from "./text.ts";
