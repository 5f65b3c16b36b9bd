// What an update may change in a pod's spec: images, a shorter deadline, more tolerations, fewer scheduling gates, and,
// while the pod is gated, a narrower choice of nodes.
import type { NodeSelectorRequirement, Pod, PodSpec, Toleration } from "../../../gen/core-v1.ts";
import { jsonEqual } from "../../../object/json.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validatePodAnnotationsUpdate } from "./annotations.ts";
import { required } from "./scheduling.ts";
import { emptyPodSpec, int32Max } from "./spec.ts";

const immutableDetail =
  "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)";

export function validatePodUpdate(pod: Pod, old: Pod, problems: Problems): void {
  validatePodAnnotationsUpdate(pod, old, problems);
  const [now = emptyPodSpec, before = emptyPodSpec] = [pod.spec, old.spec];
  if (jsonEqual(now, before)) return;
  const at = problems.at("spec");
  for (const list of ["containers", "initContainers"] as const)
    if ((now[list] ?? []).length !== (before[list] ?? []).length)
      return at.at(list).forbidden("pod updates may not add or remove containers");

  const [deadline, oldDeadline] = [now.activeDeadlineSeconds, before.activeDeadlineSeconds];
  const deadlineAt = at.at("activeDeadlineSeconds");
  if (deadline === undefined) {
    if (oldDeadline !== undefined) deadlineAt.invalid(null, "must not update from a positive integer to nil value");
  } else if (deadline < 0 || deadline > int32Max) return deadlineAt.between(deadline, 0, int32Max);
  else if (deadline > (oldDeadline ?? deadline))
    return deadlineAt.invalid(deadline, "must be less than or equal to previous value");

  const kept = new Set(now.tolerations?.map(identityOf));
  if (before.tolerations?.some((toleration) => !kept.has(identityOf(toleration))) === true)
    at.at("tolerations").forbidden("existing toleration can not be modified except its tolerationSeconds");
  const gates = new Set(before.schedulingGates?.map(({ name }) => name));
  at.at("schedulingGates").each(now.schedulingGates, ({ name }, gateAt) => {
    if (!gates.has(name))
      gateAt.at("name").forbidden(`only deletion is allowed, but found new scheduling gate '${name}'`);
  });

  const isGated = gates.size > 0;
  if (isGated) validateNarrowing(now, before, at);
  const changed = changedFields(immutablePart(now, isGated), immutablePart(before, isGated));
  if (changed.length > 0) at.forbidden(`${immutableDetail}\nchanged: ${changed.join(", ")}\n`);
}

export function changedFields(
  now: Readonly<Record<string, unknown>>,
  before: Readonly<Record<string, unknown>>,
): string[] {
  return Object.keys({ ...now, ...before }).filter((field) => !jsonEqual(now[field], before[field]));
}

function identityOf({ key, operator, value, effect }: Toleration): string {
  return JSON.stringify([key, operator, value, effect]);
}

function immutablePart(spec: PodSpec, isGated: boolean): Readonly<Record<string, unknown>> {
  return {
    ...(isGated ? withoutNodeConstraints(spec) : spec),
    containers: spec.containers?.map((container) => ({ ...container, image: undefined })),
    initContainers: spec.initContainers?.map((container) => ({ ...container, image: undefined })),
    activeDeadlineSeconds: undefined,
    schedulingGates: undefined,
    tolerations: undefined,
  };
}

export function withoutNodeConstraints(spec: PodSpec): PodSpec {
  const { nodeAffinity: _nodes, ...affinity } = spec.affinity ?? {};
  return { ...spec, affinity, nodeSelector: undefined };
}

function validateNarrowing(now: PodSpec, before: PodSpec, problems: Problems): void {
  if (Object.entries(before.nodeSelector ?? {}).some(([key, value]) => now.nodeSelector?.[key] !== value))
    problems
      .at("nodeSelector")
      .invalid(now.nodeSelector ?? null, "only additions to spec.nodeSelector are allowed (no mutations or deletions)");
  const [terms = [], oldTerms = []] = [now, before].map(
    ({ affinity }) => affinity?.nodeAffinity?.[required]?.nodeSelectorTerms ?? [],
  );
  if (oldTerms.length === 0) return;
  const at = problems.at(`affinity.nodeAffinity.${required}.nodeSelectorTerms`);
  if (terms.length !== oldTerms.length)
    return at.invalid(terms, "no additions/deletions to non-empty NodeSelectorTerms list are allowed");
  for (const [index, term] of terms.entries()) {
    const { matchExpressions, matchFields } = oldTerms[index] ?? {};
    // An empty term matches no node, so anything added to it would widen the choice.
    const isNarrower =
      matchExpressions === undefined && matchFields === undefined
        ? jsonEqual(term, {})
        : startsWith(term.matchExpressions, matchExpressions) && startsWith(term.matchFields, matchFields);
    if (!isNarrower) at.index(index).invalid(term, "only additions are allowed (no mutations or deletions)");
  }
}

function startsWith(
  list: readonly NodeSelectorRequirement[] = [],
  prefix: readonly NodeSelectorRequirement[] = [],
): boolean {
  return jsonEqual(list.slice(0, prefix.length), prefix);
}
