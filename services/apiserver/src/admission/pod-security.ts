// PodSecurity: namespace labels set the enforce, warn and audit levels for pods. Pod templates are never rejected; they
// only produce warnings and audit annotations.
import {
  describeViolations,
  formatSecurityPolicy,
  type SecuredPod,
  securityPoliciesOf,
  type SecurityPolicy,
  securityViolations,
} from "@keelson/admission";
import {
  childAt,
  type FailureStatus,
  forbidden,
  invalid,
  jsonEqual,
  type JsonObject,
  type KubeObject,
  objectsAt,
  type Pod,
  stringAt,
} from "@keelson/api";
import { podsCheckedMax } from "../limits.ts";
import type { Lookup } from "../storage/lookup.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";
import type { PodSecurityConfig } from "./config-file.ts";

const templated: ReadonlySet<string> = new Set([
  "cronjobs.batch",
  "daemonsets.apps",
  "deployments.apps",
  "jobs.batch",
  "podtemplates.",
  "replicasets.apps",
  "replicationcontrollers.",
  "statefulsets.apps",
]);

/** Pod subresources that can change the pod's containers. */
const relevant: ReadonlySet<string> = new Set(["", "ephemeralcontainers", "resize"]);

type Parts = {
  readonly lookup: Lookup;
  readonly objects: Pick<ObjectStore, "cachedBelow">;
  readonly config?: PodSecurityConfig | undefined;
  /** Newest minor version of the policy. */
  readonly latest: number;
};

export function podSecurity(parts: Parts): AdmissionPlugin {
  return {
    name: "PodSecurity",
    validate: async (request) => {
      const { kind, subresource, operation } = request;
      if (operation !== "CREATE" && operation !== "UPDATE") return undefined;
      if (kind.group === "" && kind.resource === "namespaces")
        return subresource === "" ? checkNamespace(parts, request) : undefined;
      if (kind.group === "" && kind.resource === "pods")
        return relevant.has(subresource) && isSignificant(request) ? checkPod(parts, request) : undefined;
      if (subresource === "" && templated.has(`${kind.resource}.${kind.group}`)) await checkTemplate(parts, request);
      return undefined;
    },
  };
}

async function policiesFor({ lookup, config }: Parts, { namespace }: AdmissionRequest) {
  return securityPoliciesOf((await lookup.get(`/registry/namespaces/${namespace}`))?.metadata.labels, config?.defaults)
    .policies;
}

async function checkPod(parts: Parts, request: AdmissionRequest): Promise<FailureStatus | undefined> {
  if (isExempt(parts, request, childAt(request.object, "spec"))) return undefined;
  const policies = await policiesFor(parts, request);
  const pod = request.object as unknown as SecuredPod;
  const enforced = formatSecurityPolicy(policies.enforce);
  request.annotations.set("pod-security.kubernetes.io/enforce-policy", enforced);
  note(parts, request, pod, policies.audit);
  const violations = securityViolations(pod, policies.enforce, parts.latest);
  if (violations.length > 0) {
    const why = `violates PodSecurity "${enforced}": ${describeViolations(violations)}`;
    return forbidden(request.kind, request.name, why);
  }
  warn(parts, request, pod, policies.warn);
  return undefined;
}

async function checkTemplate(parts: Parts, request: AdmissionRequest): Promise<void> {
  const policies = await policiesFor(parts, request);
  const spec = childAt(request.object, "spec");
  const holder = request.kind.resource === "cronjobs" ? childAt(spec, "jobTemplate", "spec") : spec;
  const template = childAt(request.kind.resource === "podtemplates" ? request.object : holder, "template");
  if (template === undefined || childAt(template, "spec") === undefined) return;
  if (isExempt(parts, request, childAt(template, "spec"))) return;
  const pod = { metadata: {}, ...template } as unknown as SecuredPod;
  note(parts, request, pod, policies.audit);
  warn(parts, request, pod, policies.warn);
}

/** Also notes the reason for the audit log. */
function isExempt({ config }: Parts, request: AdmissionRequest, podSpec: JsonObject | undefined): boolean {
  if (config === undefined) return false;
  const { namespaces, usernames, runtimeClasses } = config.exemptions;
  const runtimeClass = stringAt(podSpec, "runtimeClassName");
  const [reason] = [
    ...(namespaces.includes(request.namespace) ? ["namespace"] : []),
    ...(usernames.includes(request.user.name) ? ["user"] : []),
    ...(runtimeClass !== "" && runtimeClasses.includes(runtimeClass) ? ["runtimeClass"] : []),
  ];
  if (reason !== undefined) request.annotations.set("pod-security.kubernetes.io/exempt", reason);
  return reason !== undefined;
}

function wouldViolate(parts: Parts, pod: SecuredPod, policy: SecurityPolicy): string | undefined {
  const violations = securityViolations(pod, policy, parts.latest);
  if (violations.length === 0) return undefined;
  return `would violate PodSecurity "${formatSecurityPolicy(policy)}": ${describeViolations(violations)}`;
}

function note(parts: Parts, request: AdmissionRequest, pod: SecuredPod, policy: SecurityPolicy): void {
  const text = wouldViolate(parts, pod, policy);
  if (text !== undefined) request.annotations.set("pod-security.kubernetes.io/audit-violations", text);
}

function warn(parts: Parts, request: AdmissionRequest, pod: SecuredPod, policy: SecurityPolicy): void {
  const text = wouldViolate(parts, pod, policy);
  if (text !== undefined) request.warnings.push(text);
}

/** After creation, only changes to images and ephemeral containers are relevant to the policy. */
function isSignificant({ operation, object, old }: AdmissionRequest): boolean {
  if (operation === "CREATE") return true;
  const images = (pod: KubeObject | undefined): unknown =>
    ["initContainers", "containers", "ephemeralContainers"].map((field) =>
      objectsAt(pod, "spec", field).map((container) => [stringAt(container, "name"), stringAt(container, "image")]),
    );
  return !jsonEqual(images(object), images(old));
}

/** Validates the labels. When the enforce level becomes stricter, warns about existing pods that violate it. */
function checkNamespace(parts: Parts, request: AdmissionRequest): FailureStatus | undefined {
  const { kind, name, object, old } = request;
  const now = securityPoliciesOf(object.metadata.labels, parts.config?.defaults);
  const before = old === undefined ? undefined : securityPoliciesOf(old.metadata.labels, parts.config?.defaults);
  if (now.problems.length > 0 && !jsonEqual(now.problems, before?.problems)) return invalid(kind, name, now.problems);
  if (parts.config?.exemptions.namespaces.includes(name) === true) return undefined;
  const { enforce } = now.policies;
  if (before === undefined || enforce.level === "privileged" || jsonEqual(enforce, before.policies.enforce))
    return undefined;
  const isRelaxed = enforce.level === "baseline" && before.policies.enforce.level === "restricted";
  if (isRelaxed && enforce.minor === before.policies.enforce.minor) return undefined;
  request.warnings.push(...existingViolations(parts, name, enforce));
  return undefined;
}

function existingViolations({ objects, latest }: Parts, namespace: string, policy: SecurityPolicy): readonly string[] {
  const all = objects.cachedBelow(`/registry/pods/${namespace}/`) as readonly Pod[];
  const byReasons = new Map<string, string[]>();
  for (const pod of all.slice(0, podsCheckedMax)) {
    const reasons = securityViolations(pod as unknown as SecuredPod, policy, latest)
      .map(({ reason }) => reason)
      .join(", ");
    if (reasons !== "") byReasons.set(reasons, [...(byReasons.get(reasons) ?? []), pod.metadata.name ?? ""]);
  }
  const texts = [...byReasons].map(([reasons, names]) => {
    const others = names.length - 1;
    const more = others === 0 ? "" : ` (and ${others} other pod${others === 1 ? "" : "s"})`;
    return `${[...names].sort()[0] ?? ""}${more}: ${reasons}`;
  });
  const partly = `new PodSecurity enforce level only checked against the first ${podsCheckedMax} of ${all.length} existing pods`;
  const headline = `existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${formatSecurityPolicy(policy)}"`;
  return [...(all.length > podsCheckedMax ? [partly] : []), ...(texts.length === 0 ? [] : [headline, ...texts.sort()])];
}
