// Defaults, validation and warnings of a claim's spec, which also occurs in the templates of pods and StatefulSets.
import type { PersistentVolumeClaimSpec, TypedObjectReference } from "../../../gen/core-v1.ts";
import type { Draft } from "../../../object/json.ts";
import { dnsLabelProblems, dnsSubdomainProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import { fractionalByteWarnings } from "../../../validation/resources.ts";
import { validateLabelSelector } from "../../../validation/selector-validation.ts";
import { roundToMilli } from "../resource-list.ts";
import { validateAccessModes, validatePositive, validateVolumeMode } from "../volume-access.ts";

export function defaultClaimSpec(spec: Draft<PersistentVolumeClaimSpec>): void {
  spec.volumeMode ??= "Filesystem";
  roundToMilli(spec.resources?.requests, spec.resources?.limits);
}

/** `problems` is at the spec. */
export function validateClaimSpec(spec: PersistentVolumeClaimSpec, problems: Problems): void {
  if (spec.accessModes === undefined) problems.at("accessModes").required("at least 1 access mode is required");
  else validateAccessModes(spec.accessModes, problems.at("accessModes"));
  validateLabelSelector(spec.selector, problems.at("selector"));
  const storage = spec.resources?.requests?.["storage"];
  if (storage === undefined) problems.at("resources").key("storage").required();
  else validatePositive(storage, problems.at("resources").key("storage"));
  for (const field of ["storageClassName", "volumeAttributesClassName"] as const)
    problems.at(field).optionalText(spec[field] || undefined, dnsSubdomainProblems);
  validateVolumeMode(spec.volumeMode, problems.at("volumeMode"));
  validateDataSources(spec, problems);
}

function validateDataSources({ dataSource, dataSourceRef }: PersistentVolumeClaimSpec, problems: Problems): void {
  if (dataSource !== undefined) validateDataSource(dataSource, problems.at("dataSource"));
  if (dataSourceRef !== undefined) validateDataSource(dataSourceRef, problems.at("dataSourceRef"));
  if (dataSource === undefined || dataSourceRef === undefined) return;
  if (dataSourceRef.namespace)
    problems.invalid(dataSource, "may not be specified when dataSourceRef.namespace is specified");
  else if ((["apiGroup", "kind", "name"] as const).some((field) => dataSource[field] !== dataSourceRef[field]))
    problems.invalid(dataSource, "must match dataSourceRef");
}

function validateDataSource({ apiGroup, kind, name, namespace }: TypedObjectReference, at: Problems): void {
  at.at("name").requiredText(name);
  at.at("kind").requiredText(kind);
  if (apiGroup) at.at("apiGroup").optionalText(apiGroup, dnsSubdomainProblems);
  else if (kind !== "PersistentVolumeClaim")
    at.invalid(kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
  at.at("namespace").optionalText(namespace || undefined, dnsLabelProblems);
}

/** `path` is that of the spec. */
export function claimSpecWarnings({ resources }: PersistentVolumeClaimSpec, path: string): string[] {
  return (["requests", "limits"] as const).flatMap((list) =>
    fractionalByteWarnings(resources?.[list], "storage", `${path}.resources.${list}`),
  );
}
