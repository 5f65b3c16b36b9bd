// MutatingAdmissionPolicy: CEL expressions mutate objects before webhooks see them. Policies run one after another in
// name order.
import { CompiledMutation, kindInResources, Reinvocation, subjectValues } from "@keelson/admission";
import {
  forbidden,
  jsonEqual,
  type KubeObject,
  type MutatingAdmissionPolicy,
  type MutatingAdmissionPolicyBinding,
  stringAt,
} from "@keelson/api";
import type { Outcome } from "../outcome.ts";
import { type AdmissionPlugin, type AdmissionRequest, unchanged } from "./admission.ts";
import { createAuthorize } from "./authorize-expressions.ts";
import { boundPolicies } from "./bound-policies.ts";
import { acceptMutated } from "./mutated.ts";
import { findParams } from "./params.ts";
import type { PolicyParts } from "./policies.ts";
import { equivalentsOf, namespaceLabelsOf, convertRequest, targetOf } from "./subject.ts";

export function mutatingPolicies(parts: PolicyParts): AdmissionPlugin {
  const compiled = new WeakMap<KubeObject, CompiledMutation>();
  const compile = (policy: MutatingAdmissionPolicy): CompiledMutation => {
    const known = compiled.get(policy) ?? new CompiledMutation(policy.spec ?? {});
    compiled.set(policy, known);
    return known;
  };
  return {
    name: "MutatingAdmissionPolicy",
    mutate: async (request) => {
      if (request.operation === "DELETE") return unchanged(request);
      const policies = boundPolicies(parts, "mutating", request.kind);
      if (policies.length === 0) return unchanged(request);
      const reinvocation = request.reinvocation ?? new Reinvocation();
      reinvocation.begin(request.object);
      let { object } = request;
      for (const { policy, bindings } of policies) {
        const id = `policy/${policy.metadata.uid ?? ""}`;
        if (!reinvocation.isDue(id)) continue;
        for (const binding of bindings) {
          const changed = await apply(parts, { ...request, object }, policy, binding, compile);
          if (!changed.ok) return changed;
          const change = !jsonEqual(changed.value, object);
          reinvocation.called(id, { change, wantsMore: stringAt(policy, "spec", "reinvocationPolicy") === "IfNeeded" });
          object = changed.value;
        }
      }
      reinvocation.end(object);
      return { ok: true, value: object };
    },
  };
}

async function apply(
  parts: PolicyParts,
  request: AdmissionRequest,
  policy: MutatingAdmissionPolicy,
  binding: MutatingAdmissionPolicyBinding,
  compile: (policy: MutatingAdmissionPolicy) => CompiledMutation,
): Promise<Outcome<KubeObject>> {
  const target = targetOf(request);
  const kinds = { asked: request.kind, equivalents: equivalentsOf(request.kind, () => parts.kinds().all) };
  const about = {
    namespaceLabels: await namespaceLabelsOf(parts.lookup, request),
    objects: [request.object, request.old],
  };
  const kind = kindInResources(policy.spec?.matchConstraints, target, kinds, about);
  if (kind === undefined || kindInResources(binding.spec?.matchResources, target, kinds, about) === undefined)
    return unchanged(request);
  const found = findParams(parts, request, policy.spec?.paramKind, binding.spec?.paramRef);
  if (!found.ok) return fail(request, policy, binding, `failed to configure binding: ${found.problem}`);
  const namespace =
    request.namespace === "" ? undefined : await parts.lookup.get(`/registry/namespaces/${request.namespace}`);
  const authorize = createAuthorize(parts, request.user);
  let now = request;
  for (const params of found.params) {
    const shown = await convertRequest(parts, now, kind);
    if (!shown.ok) return shown;
    const seen = shown.value;
    const subjectFor = (object: KubeObject): ReturnType<typeof subjectValues> =>
      subjectValues({ about: { ...seen.subject, object }, namespace, authorize });
    const changed = compile(policy).mutate(seen.subject.object ?? now.object, subjectFor, params, kind.definition);
    if (!changed.ok) return fail(now, policy, binding, changed.problem);
    if (changed.object === seen.subject.object) continue;
    const accepted = await acceptMutated(parts, seen, changed.object);
    if (!accepted.ok) return accepted;
    now = { ...now, object: accepted.value };
  }
  return unchanged(now);
}

/** A policy error rejects the request unless the failurePolicy is Ignore. */
function fail(
  request: AdmissionRequest,
  { metadata, spec }: MutatingAdmissionPolicy,
  binding: MutatingAdmissionPolicyBinding,
  problem: string,
): Outcome<KubeObject> {
  if (spec?.failurePolicy === "Ignore") return unchanged(request);
  const who = `policy '${metadata.name ?? ""}' with binding '${binding.metadata.name ?? ""}'`;
  return { ok: false, status: forbidden(request.kind, request.name, `${who} denied request: ${problem}`) };
}
