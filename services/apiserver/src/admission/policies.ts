// ValidatingAdmissionPolicy: validates requests with CEL expressions, in process. A policy is evaluated once per
// binding and parameter object. The binding's actions (Deny, Warn, Audit) determine the effect of a failed validation.
import {
  CompiledPolicy,
  kindInResources,
  type PolicyFinding,
  type PolicyOutcome,
  subjectValues,
} from "@keelson/admission";
import {
  type FailureStatus,
  forbidden,
  type KubeObject,
  type StatusReason,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
} from "@keelson/api";
import type { Outcome } from "../outcome.ts";
import type { AdmissionPlugin, AdmissionRequest } from "./admission.ts";
import { createAuthorize } from "./authorize-expressions.ts";
import { boundPolicies, type PolicySources } from "./bound-policies.ts";
import { findParams, type ParamParts } from "./params.ts";
import { type ConvertParts, equivalentsOf, namespaceLabelsOf, convertRequest, targetOf } from "./subject.ts";

export type PolicyParts = ConvertParts & ParamParts & PolicySources & Parameters<typeof createAuthorize>[0];

type Denial = { readonly finding: PolicyFinding; readonly policy: string; readonly binding: string };

export function validatingPolicies(parts: PolicyParts): AdmissionPlugin {
  const compiled = new WeakMap<KubeObject, CompiledPolicy>();
  const compile = (policy: ValidatingAdmissionPolicy): CompiledPolicy => {
    const known = compiled.get(policy as KubeObject) ?? new CompiledPolicy(policy.spec ?? {});
    compiled.set(policy as KubeObject, known);
    return known;
  };
  return {
    name: "ValidatingAdmissionPolicy",
    validate: async (request) => {
      const denials: Denial[] = [];
      for (const { policy, bindings } of boundPolicies(parts, "validating", request.kind)) {
        const decided = await decide(
          parts,
          request,
          policy,
          bindings as readonly ValidatingAdmissionPolicyBinding[],
          compile,
        );
        if (!decided.ok) return decided.status;
        denials.push(...decided.value);
      }
      const [first] = denials;
      return first === undefined ? undefined : refusal(request, first);
    },
  };
}

async function decide(
  parts: PolicyParts,
  request: AdmissionRequest,
  policy: ValidatingAdmissionPolicy,
  bindings: readonly ValidatingAdmissionPolicyBinding[],
  compile: (policy: ValidatingAdmissionPolicy) => CompiledPolicy,
): Promise<Outcome<readonly Denial[]>> {
  const target = targetOf(request);
  const kinds = { asked: request.kind, equivalents: equivalentsOf(request.kind, () => parts.kinds().all) };
  const namespaceLabels = await namespaceLabelsOf(parts.lookup, request);
  const about = {
    namespaceLabels,
    objects: [request.operation === "DELETE" ? undefined : request.object, request.old],
  };
  const kind = kindInResources(policy.spec?.matchConstraints, target, kinds, about);
  if (kind === undefined) return { ok: true, value: [] };
  const shown = await convertRequest(parts, request, kind);
  if (!shown.ok) return shown;
  const seen = shown.value;
  const namespace =
    request.namespace === "" ? undefined : await parts.lookup.get(`/registry/namespaces/${request.namespace}`);
  const values = subjectValues({ about: seen.subject, namespace, authorize: createAuthorize(parts, request.user) });
  const denials: Denial[] = [];
  for (const binding of bindings) {
    if (kindInResources(binding.spec?.matchResources, target, kinds, about) === undefined) continue;
    const found = findParams(parts, request, policy.spec?.paramKind, binding.spec?.paramRef);
    const outcomes = found.ok
      ? found.params.map((params) => compile(policy).evaluate(values, params))
      : [{ matches: true, findings: [misconfigured(found.problem)], annotations: {} }];
    for (const outcome of outcomes) denials.push(...act(request, policy, binding, outcome));
  }
  return { ok: true, value: denials };
}

function misconfigured(problem: string): PolicyFinding {
  const message = `failed to configure binding: ${problem}`;
  return { message, reason: "Invalid", index: undefined, isError: true, overridesActions: true };
}

/** Applies the binding's Warn and Audit actions, and returns the denials. */
function act(
  request: AdmissionRequest,
  policy: ValidatingAdmissionPolicy,
  binding: ValidatingAdmissionPolicyBinding,
  outcome: PolicyOutcome,
): readonly Denial[] {
  const [policyName, bindingName] = [policy.metadata.name ?? "", binding.metadata.name ?? ""];
  const actions = binding.spec?.validationActions ?? [];
  const denials: Denial[] = [];
  const noted: object[] = [];
  for (const finding of outcome.findings) {
    if (finding.isError && policy.spec?.failurePolicy === "Ignore") continue;
    if (finding.overridesActions === true) {
      denials.push({ finding, policy: policyName, binding: bindingName });
      continue;
    }
    if (actions.includes("Deny")) denials.push({ finding, policy: policyName, binding: bindingName });
    if (actions.includes("Warn"))
      request.warnings.push(
        `Validation failed for ValidatingAdmissionPolicy '${policyName}' with binding '${bindingName}': ${finding.message}`,
      );
    if (actions.includes("Audit"))
      noted.push({
        message: finding.message,
        policy: policyName,
        binding: bindingName,
        expressionIndex: finding.index ?? 0,
        validationActions: actions,
      });
  }
  if (noted.length > 0) {
    const key = "validation.policy.admission.k8s.io/validation_failure";
    const before = JSON.parse(request.annotations.get(key) ?? "[]") as object[];
    request.annotations.set(key, JSON.stringify([...before, ...noted]));
  }
  for (const [key, value] of Object.entries(outcome.annotations)) {
    const before = request.annotations.get(`${policyName}/${key}`);
    const isNew = before === undefined || before.split(", ").includes(value);
    request.annotations.set(`${policyName}/${key}`, isNew ? value : `${before}, ${value}`);
  }
  return denials;
}

const codes: Readonly<Record<string, number>> = { Unauthorized: 401, Forbidden: 403, RequestEntityTooLarge: 413 };

function refusal({ kind, name }: AdmissionRequest, { finding, policy, binding }: Denial): FailureStatus {
  const message = `ValidatingAdmissionPolicy '${policy}' with binding '${binding}' denied request: ${finding.message}`;
  const refused = forbidden(kind, name, message);
  return {
    ...refused,
    reason: finding.reason as StatusReason,
    code: codes[finding.reason] ?? 422,
    details: { ...refused.details, causes: [{ message }] },
  };
}
