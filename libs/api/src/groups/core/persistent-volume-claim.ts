// The strategy of PersistentVolumeClaim.
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from "../../gen/core-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer, unset } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { compareQuantity, quantityOf } from "../../values/quantity.ts";
import { shortModes, validateAccessModes, validatePositive } from "./volume-access.ts";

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
      claim.metadata.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? spec?.storageClassName ?? "",
      spec?.volumeAttributesClassName ?? unset,
      ageOf(claim, nowMs),
      spec?.volumeMode ?? unset,
    ];
  },
);

export const persistentVolumeClaimStrategy = defineStrategy<PersistentVolumeClaim>({
  defaults({ spec }) {
    if (spec !== undefined) spec.volumeMode ??= "Filesystem";
  },
  initialStatus: () => ({ phase: "Pending" }),
  validate: validatePersistentVolumeClaim,
  validateUpdate: validatePersistentVolumeClaimUpdate,
  printer: persistentVolumeClaimPrinter,
});

function validatePersistentVolumeClaim({ spec }: PersistentVolumeClaim, problems: Problems): void {
  const at = problems.at("spec");
  validateAccessModes(spec?.accessModes ?? [], at.at("accessModes"));
  const storage = spec?.resources?.requests?.["storage"];
  if (storage === undefined) at.at("resources").key("storage").required();
  else validatePositive(storage, at.at("resources").key("storage"));
  if (spec?.volumeMode !== undefined) at.at("volumeMode").oneOf(spec.volumeMode, ["Block", "Filesystem"]);
}

function validatePersistentVolumeClaimUpdate(
  claim: PersistentVolumeClaim,
  old: PersistentVolumeClaim,
  problems: Problems,
): void {
  const [now, was] = [claim.spec, old.spec];
  if (now === undefined || was === undefined) return;
  const binding = (was.volumeName ?? "") === "" && (now.volumeName ?? "") !== "";
  const fixed = (spec: PersistentVolumeClaimSpec): unknown => ({
    ...spec,
    resources: undefined,
    volumeAttributesClassName: undefined,
    ...(binding ? { volumeName: undefined } : {}),
    ...(was.storageClassName === undefined ? { storageClassName: undefined } : {}),
  });
  if (!jsonEqual(fixed(now), fixed(was)))
    problems
      .at("spec")
      .forbidden(
        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims",
      );
  const [wanted, had] = [
    quantityOf(now.resources?.requests?.["storage"]),
    quantityOf(was.resources?.requests?.["storage"]),
  ];
  const order = compareQuantity(wanted, had);
  if (order !== 0 && old.status?.phase !== "Bound")
    problems
      .at("spec")
      .forbidden(
        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims",
      );
  else if (order < 0 && compareQuantity(wanted, quantityOf(old.status?.capacity?.["storage"])) <= 0)
    problems
      .at("spec")
      .at("resources")
      .at("requests")
      .at("storage")
      .forbidden("field can not be less than status.capacity");
}
