// Rules that the workload controllers share.
import type { PodTemplateSpec } from "../../gen/core-v1.ts";
import type { LabelSelector } from "../../gen/meta-v1.ts";
import type { KubeObject } from "../../object/kube-object.ts";
import { selectorMatches, selectorOf } from "../../selectors/label-selector.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";
import { validateTemplate } from "../core/pod/spec.ts";

type WorkloadSpec = { readonly selector?: LabelSelector | undefined; readonly template?: PodTemplateSpec | undefined };
type Workload = KubeObject & { readonly spec?: WorkloadSpec | undefined };
type Counts<Field extends string> = { readonly [F in Field]?: number | undefined };

/** Validates a template whose pods must run indefinitely. */
export function validateRunningTemplate(template: PodTemplateSpec | undefined, kind: string, at: Problems): void {
  validateTemplate(template, at);
  at.at("spec.restartPolicy").optionalOneOf(template?.spec?.restartPolicy, ["Always"]);
  if (template?.spec?.activeDeadlineSeconds !== undefined)
    at.at("spec.activeDeadlineSeconds").forbidden(`activeDeadlineSeconds in ${kind} is not Supported`);
}

/** The selector must select some pods, and those of the template. Returns false if it is malformed. */
export function validateWorkloadSelector(spec: WorkloadSpec, kind: string, problems: Problems): boolean {
  const { selector } = spec;
  const at = problems.at("selector");
  if (selector === undefined && kind !== "daemonset") at.required();
  if (selector !== undefined && Object.keys(selector).length === 0)
    at.invalid(selector, `empty selector is invalid for ${kind}`);
  if (validateTemplateSelected(spec, problems)) return true;
  if (kind !== "daemonset") at.invalid(selector, kind === "statefulset" ? "" : "invalid label selector");
  return false;
}

/** Validates the selector, and that it matches the template. Returns false if it is malformed. */
export function validateTemplateSelected({ selector, template }: WorkloadSpec, problems: Problems): boolean {
  const before = problems.count;
  validateLabelSelector(selector, problems.at("selector"));
  if (problems.count > before) return false;
  const labels = template?.metadata?.labels;
  if (!selectorMatches(selectorOf(selector), labels))
    problems.at("template.metadata.labels").invalid(labels ?? null, "`selector` does not match template `labels`");
  return true;
}

/** Selectors of apps/v1 workloads never change. */
export function validateSelectorUnchanged(object: Workload, old: Workload, problems: Problems): void {
  problems.at("spec.selector").immutable(object.spec?.selector, old.spec?.selector);
}

/** `subsets` are the counts of the kind that, like the ready and available ones, count a part of the replicas. */
export function validateReplicaCounts<Subset extends string>(
  status: Counts<NoInfer<Subset> | "availableReplicas" | "observedGeneration" | "readyReplicas" | "replicas">,
  subsets: readonly Subset[],
  at: Problems,
): void {
  const { availableReplicas = 0, readyReplicas = 0, replicas = 0 } = status;
  at.at("observedGeneration").nonNegative(status.observedGeneration);
  at.at("replicas").nonNegative(replicas);
  for (const field of [...subsets, "readyReplicas", "availableReplicas"] as const) {
    const count = status[field] ?? 0;
    at.at(field).nonNegative(count);
    if (count > replicas) at.at(field).invalid(count, "cannot be greater than status.replicas");
  }
  if (availableReplicas > readyReplicas)
    at.at("availableReplicas").invalid(
      availableReplicas,
      `cannot be greater than ${subsets.length > 1 ? "status." : ""}readyReplicas`,
    );
}

export function validateCollisionCount(
  status: Counts<"collisionCount"> | undefined,
  old: Counts<"collisionCount"> | undefined,
  problems: Problems,
): void {
  const [count, before] = [status?.collisionCount, old?.collisionCount];
  problems.at("collisionCount").nonNegative(count);
  if (before !== undefined && (count === undefined || count < before))
    problems.at("collisionCount").invalid(count ?? 0, "cannot be decremented");
}
