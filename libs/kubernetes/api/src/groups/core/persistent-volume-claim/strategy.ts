// The strategy of PersistentVolumeClaim.
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from "../../../gen/core-v1.ts";
import { type Draft, draftOf, jsonEqual } from "../../../object/json.ts";
import { defineStrategy } from "../../../strategies/strategy.ts";
import { ageOf, nameOf, printer, unset } from "../../../tables/printer.ts";
import { labelKeyProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";
import { isNativeResource } from "../../../validation/resources.ts";
import { compareQuantity, type Quantity, quantityOf } from "../../../values/quantity.ts";
import { roundToMilli } from "../resource-list.ts";
import { betaClassAnnotation, betaClassWarnings, shortModes, validateVolumeAmount } from "../volume-access.ts";
import { claimSpecWarnings, defaultClaimSpec, validateClaimSpec } from "./spec.ts";

const resizeStatuses = [
  "ControllerResizeInProgress",
  "ControllerResizeInfeasible",
  "NodeResizeInProgress",
  "NodeResizeInfeasible",
  "NodeResizePending",
];

const persistentVolumeClaimPrinter = printer<PersistentVolumeClaim>(
  [
    "Name",
    "Status",
    "Volume",
    "Capacity",
    "Access Modes",
    "StorageClass",
    "VolumeAttributesClass",
    "Age",
    "VolumeMode+",
  ],
  (claim, nowMs) => {
    const { spec, status } = claim;
    const bound = (spec?.volumeName ?? "") !== "";
    return [
      nameOf(claim),
      claim.metadata.deletionTimestamp === undefined ? (status?.phase ?? "") : "Terminating",
      spec?.volumeName ?? "",
      bound ? (status?.capacity?.["storage"] ?? "0") : "",
      bound ? shortModes(status?.accessModes) : "",
      claim.metadata.annotations?.[betaClassAnnotation] ?? spec?.storageClassName ?? "",
      spec?.volumeAttributesClassName ?? unset,
      ageOf(claim, nowMs),
      spec?.volumeMode ?? unset,
    ];
  },
);

export const persistentVolumeClaimStrategy = defineStrategy<PersistentVolumeClaim>({
  defaults(claim) {
    defaultClaimSpec((claim.spec ??= {}));
    roundToMilli(claim.status?.capacity, claim.status?.allocatedResources);
  },
  initialStatus: () => ({ phase: "Pending" }),
  onCreate: ({ spec = {} }) => normalizeDataSources(spec, undefined),
  onUpdate: ({ spec = {} }, old) => normalizeDataSources(spec, old.spec),
  onStatusUpdate: (claim) => ({ ...claim, status: { ...claim.status, phase: claim.status?.phase ?? "Pending" } }),
  validate: ({ spec = {} }, problems) => validateClaimSpec(spec, problems.at("spec")),
  validateUpdate: validateClaimUpdate,
  validateStatus: validateClaimStatus,
  warnings: (claim) => [...betaClassWarnings(claim), ...claimSpecWarnings(claim.spec ?? {}, "spec")],
  printer: persistentVolumeClaimPrinter,
});

/** Copies either data source field to the other. On its own, `dataSource` may only be a claim or a snapshot. */
function normalizeDataSources(
  spec: Draft<PersistentVolumeClaimSpec>,
  old: PersistentVolumeClaimSpec | undefined,
): void {
  const { dataSource: source, dataSourceRef: reference } = spec;
  if (source !== undefined && reference === undefined) {
    const type = `${source.apiGroup ?? ""}/${source.kind}`;
    const isKnown = type === "/PersistentVolumeClaim" || type === "snapshot.storage.k8s.io/VolumeSnapshot";
    if (isKnown || (old?.dataSource ?? old?.dataSourceRef) !== undefined) spec.dataSourceRef = { ...source };
    else delete spec.dataSource;
  } else if (reference !== undefined && !reference.namespace) {
    const { namespace: _none, ...local } = reference;
    spec.dataSource ??= local;
  }
}

function validateClaimUpdate(claim: PersistentVolumeClaim, old: PersistentVolumeClaim, problems: Problems): void {
  const [now, was] = [claim.spec ?? {}, old.spec ?? {}];
  const [annotation, oldAnnotation] = [claim, old].map(({ metadata }) => metadata.annotations?.[betaClassAnnotation]);
  // A claim without a class may get one, which must be that of its annotation.
  const getsClass =
    was.storageClassName === undefined && (oldAnnotation ?? now.storageClassName) === now.storageClassName;
  if (!(getsClass && annotation === undefined))
    problems
      .at("metadata.annotations")
      .at(betaClassAnnotation)
      .immutable(annotation ?? "", oldAnnotation ?? "");

  const fixedPart = (spec: PersistentVolumeClaimSpec): PersistentVolumeClaimSpec => {
    const fixed = draftOf(spec);
    normalizeDataSources(fixed, spec);
    if (was.volumeName === undefined) delete fixed.volumeName;
    if (getsClass) delete fixed.storageClassName;
    if (old.status?.phase === "Bound") {
      delete fixed.resources?.requests?.["storage"];
      delete fixed.volumeAttributesClassName;
    }
    return fixed;
  };
  if (!jsonEqual(withPlainSize(fixedPart(now)), withPlainSize(fixedPart(was))))
    problems
      .at("spec")
      .forbidden(
        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims",
      );
  const [wanted, had] = [sizeOf(now), sizeOf(was)];
  const capacity = quantityOf(old.status?.capacity?.["storage"]);
  if (compareQuantity(wanted, had) < 0 && compareQuantity(wanted, capacity) <= 0)
    problems.at("spec.resources.requests.storage").forbidden("field can not be less than status.capacity");
  problems.at("volumeMode").immutable(now.volumeMode, was.volumeMode);

  const attributes = now.volumeAttributesClassName;
  const isUnset = !attributes && attributes !== was.volumeAttributesClassName;
  if (isUnset && old.status?.currentVolumeAttributesClassName !== undefined)
    problems
      .at("spec.volumeAttributesClassName")
      .forbidden(
        `update to ${attributes === "" ? "empty string" : "nil"} is forbidden when status.currentVolumeAttributesClassName is not nil`,
      );
}

function sizeOf({ resources }: PersistentVolumeClaimSpec): Quantity {
  return quantityOf(resources?.requests?.["storage"]);
}

/** `1Gi` and `1073741824` are the same size. */
function withPlainSize(spec: PersistentVolumeClaimSpec): unknown {
  const { storage, ...requests } = spec.resources?.requests ?? {};
  return { ...spec, resources: { ...spec.resources, requests }, size: String(quantityOf(storage).nanos) };
}

function validateClaimStatus(
  { status = {} }: PersistentVolumeClaim,
  _old: PersistentVolumeClaim,
  problems: Problems,
): void {
  const at = problems.at("status");
  for (const [name, amount] of Object.entries(status.capacity ?? {}))
    validateVolumeAmount(amount, at.at("capacity").key(name));
  for (const [name, amount] of Object.entries(status.allocatedResources ?? {})) {
    validateResourceKey(name, at.at("allocatedResources"));
    validateVolumeAmount(amount, at.at("allocatedResources").key(name));
  }
  for (const [name, resizeStatus] of Object.entries(status.allocatedResourceStatuses ?? {})) {
    validateResourceKey(name, at.at("allocatedResourceStatuses"));
    if (!resizeStatuses.includes(resizeStatus)) at.at("allocatedResourceStatuses").notSupported(name, resizeStatuses);
  }
}

function validateResourceKey(name: string, at: Problems): void {
  const problems = labelKeyProblems(name);
  at.invalidAll(name, problems);
  if (problems.length === 0 && isNativeResource(name) && name !== "storage") at.notSupported(name, ["storage"]);
}
