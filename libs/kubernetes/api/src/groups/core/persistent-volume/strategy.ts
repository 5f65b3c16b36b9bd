// The strategy of PersistentVolume.
import type { PersistentVolume, PersistentVolumeSpec } from "../../../gen/core-v1.ts";
import { draftOf, jsonEqual } from "../../../object/json.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { ageOf, nameOf, printer, unset } from "../../../tables/printer.ts";
import { nodeSelectorTermWarnings, stableNodeLabel } from "../../../validation/node-label-warnings.ts";
import type { Problems } from "../../../validation/problems.ts";
import { roundToMilli } from "../resource-list.ts";
import { betaClassAnnotation, betaClassWarnings, shortModes } from "../volume-access.ts";
import { defaultSharedSources } from "../volume-sources.ts";
import { sourceFields, validateVolumeSpec } from "./spec.ts";

const mountOptionsAnnotation = "volume.beta.kubernetes.io/mount-options";

const sourcesWithMountOptions = [
  "awsElasticBlockStore",
  "azureDisk",
  "azureFile",
  "cephfs",
  "cinder",
  "gcePersistentDisk",
  "glusterfs",
  "iscsi",
  "nfs",
  "photonPersistentDisk",
  "quobyte",
  "rbd",
  "vsphereVolume",
] as const;

const removedSources = [
  ["cephfs", "spec.cephfs: deprecated in v1.28, non-functional in v1.31+"],
  ["glusterfs", "spec.glusterfs: deprecated in v1.25, non-functional in v1.26+"],
  ["photonPersistentDisk", "spec.photonPersistentDisk: deprecated in v1.11, non-functional in v1.16+"],
  ["rbd", "spec.rbd: deprecated in v1.28, non-functional in v1.31+"],
  ["scaleIO", "spec.scaleIO: deprecated in v1.16, non-functional in v1.22+"],
  ["storageos", "spec.storageOS: deprecated in v1.22, non-functional in v1.25+"],
] as const;

const persistentVolumePrinter = printer<PersistentVolume>(
  [
    "Name",
    "Capacity",
    "Access Modes",
    "Reclaim Policy",
    "Status",
    "Claim",
    "StorageClass",
    "VolumeAttributesClass",
    "Reason",
    "Age",
    "VolumeMode+",
  ],
  (volume, nowMs) => {
    const { spec, status } = volume;
    const claim = spec?.claimRef;
    return [
      nameOf(volume),
      spec?.capacity?.["storage"] ?? "0",
      shortModes(spec?.accessModes),
      spec?.persistentVolumeReclaimPolicy ?? "",
      volume.metadata.deletionTimestamp === undefined ? (status?.phase ?? "") : "Terminating",
      claim === undefined ? "" : `${claim.namespace ?? ""}/${claim.name ?? ""}`,
      volume.metadata.annotations?.[betaClassAnnotation] ?? spec?.storageClassName ?? "",
      spec?.volumeAttributesClassName ?? unset,
      status?.reason ?? "",
      ageOf(volume, nowMs),
      spec?.volumeMode ?? unset,
    ];
  },
);

export const persistentVolumeStrategy = defineStrategy<PersistentVolume>({
  defaults(volume) {
    const spec = (volume.spec ??= {});
    spec.persistentVolumeReclaimPolicy ||= "Retain";
    spec.volumeMode ??= "Filesystem";
    defaultSharedSources(spec);
    roundToMilli(spec.capacity);
  },
  initialStatus: ({ metadata }) => ({ phase: "Pending", lastPhaseTransitionTime: metadata.creationTimestamp }),
  onStatusUpdate: (volume) => ({ ...volume, status: { ...volume.status, phase: volume.status?.phase ?? "Pending" } }),
  validate: validatePersistentVolume,
  validateUpdate: validatePersistentVolumeUpdate,
  warnings: volumeWarnings,
  printer: persistentVolumePrinter,
});

function validatePersistentVolume({ metadata, spec = {} }: PersistentVolume, problems: Problems): void {
  validateVolumeSpec(spec, problems.at("spec"));
  const hasOptions = metadata.annotations?.[mountOptionsAnnotation] !== undefined;
  if (hasOptions && sourcesWithMountOptions.every((field) => spec[field] === undefined))
    problems
      .at("metadata.annotations")
      .at(mountOptionsAnnotation)
      .forbidden("may not specify mount options for this volume type");
}

function validatePersistentVolumeUpdate(
  { spec: now = {} }: PersistentVolume,
  { spec: was = {} }: PersistentVolume,
  problems: Problems,
): void {
  // `controllerExpandSecretRef` may be set once after creation.
  const mayAddSecret = now.csi !== undefined && was.csi?.controllerExpandSecretRef === undefined;
  const compared = mayAddSecret ? { ...now, csi: { ...now.csi, controllerExpandSecretRef: undefined } } : now;
  if (sourceFields.some((field) => !jsonEqual(compared[field], was[field])))
    problems.at("spec.persistentvolumesource").forbidden("spec.persistentvolumesource is immutable after creation");
  problems.at("volumeMode").immutable(now.volumeMode, was.volumeMode);
  if (was.nodeAffinity !== undefined && !isSameAffinity(now, was))
    problems
      .at("nodeAffinity")
      .invalid(now.nodeAffinity ?? null, "field is immutable, except for updating from beta label to GA");
  if (was.volumeAttributesClassName !== undefined && now.volumeAttributesClassName === undefined)
    problems.at("spec.volumeAttributesClassName").forbidden("update from non-nil value to nil is forbidden");
}

/** Equal, except that a beta label may have been replaced by its stable successor. */
function isSameAffinity(now: PersistentVolumeSpec, was: PersistentVolumeSpec): boolean {
  const upgraded = draftOf(was.nodeAffinity);
  upgraded?.required?.nodeSelectorTerms?.forEach(({ matchExpressions }, term) =>
    matchExpressions?.forEach((expression, index) => {
      const key = now.nodeAffinity?.required?.nodeSelectorTerms?.[term]?.matchExpressions?.[index]?.key;
      if (key !== undefined && key === stableNodeLabel(expression.key)) expression.key = key;
    }),
  );
  return jsonEqual(upgraded, now.nodeAffinity);
}

function volumeWarnings(volume: PersistentVolume): string[] {
  const { metadata, spec = {} } = volume;
  const warnings = betaClassWarnings(volume);
  if (metadata.annotations?.[mountOptionsAnnotation] !== undefined)
    warnings.push(
      `metadata.annotations[${mountOptionsAnnotation}]: deprecated since v1.31; use "mountOptions" attribute instead`,
    );
  if (spec.persistentVolumeReclaimPolicy === "Recycle")
    warnings.push(
      "spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.",
    );
  return [
    ...warnings,
    ...(spec.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap((term, index) =>
      nodeSelectorTermWarnings(term, `spec.nodeAffinity.required.nodeSelectorTerms[${index}]`),
    ),
    ...removedSources.flatMap(([field, warning]) => (spec[field] === undefined ? [] : [warning])),
  ];
}
