// Rules that the workload controllers share.
import type { DaemonSet, Deployment, ReplicaSet } from "../../gen/apps-v1.ts";
import type { PodTemplateSpec } from "../../gen/core-v1.ts";
import type { IntOrString } from "../../object/json.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateTemplate } from "../core/pod/spec.ts";

/** Validates a template whose pods must run indefinitely. */
export function validateRunningTemplate(template: PodTemplateSpec, what: string, problems: Problems): void {
  validateTemplate(template, problems);
  const { restartPolicy, activeDeadlineSeconds } = template.spec ?? {};
  if (restartPolicy !== undefined && restartPolicy !== "Always")
    problems.at("spec").at("restartPolicy").notSupported(restartPolicy, ["Always"]);
  if (activeDeadlineSeconds !== undefined)
    problems.at("spec").at("activeDeadlineSeconds").forbidden(`activeDeadlineSeconds in ${what} is not Supported`);
}

export function isNothing(value: IntOrString | undefined): boolean {
  return value === undefined || value === 0 || value === "0%";
}

/** Selectors of apps/v1 workloads never change. */
export function validateSelectorUnchanged(
  object: Deployment | ReplicaSet | DaemonSet,
  old: Deployment | ReplicaSet | DaemonSet,
  problems: Problems,
): void {
  problems.at("spec").at("selector").immutable(object.spec?.selector, old.spec?.selector);
}
