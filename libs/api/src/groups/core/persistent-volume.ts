// The strategy of PersistentVolume.
import type { PersistentVolume } from "../../gen/core-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer, unset } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { shortModes, validateAccessModes, validatePositive } from "./volume-access.ts";

/** Fields of a volume's spec that are not its source. */
const volumeFields: ReadonlySet<string> = new Set([
  "accessModes",
  "capacity",
  "claimRef",
  "mountOptions",
  "nodeAffinity",
  "persistentVolumeReclaimPolicy",
  "storageClassName",
  "volumeAttributesClassName",
  "volumeMode",
]);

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
      volume.metadata.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? spec?.storageClassName ?? "",
      spec?.volumeAttributesClassName ?? unset,
      status?.reason ?? "",
      ageOf(volume, nowMs),
      spec?.volumeMode ?? unset,
    ];
  },
);

export const persistentVolumeStrategy = defineStrategy<PersistentVolume>({
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.persistentVolumeReclaimPolicy ||= "Retain";
    spec.volumeMode ??= "Filesystem";
    if (spec.hostPath !== undefined) spec.hostPath.type ??= "";
  },
  initialStatus: () => ({ phase: "Pending" }),
  validate: validatePersistentVolume,
  validateUpdate: validatePersistentVolumeUpdate,
  printer: persistentVolumePrinter,
});

function validatePersistentVolume({ spec }: PersistentVolume, problems: Problems): void {
  const at = problems.at("spec");
  validateAccessModes(spec?.accessModes ?? [], at.at("accessModes"));
  const capacity = spec?.capacity ?? {};
  if (Object.keys(capacity).length === 0) at.at("capacity").required();
  else if (capacity["storage"] === undefined) at.at("capacity").notSupported(capacity, ["storage"]);
  else validatePositive(capacity["storage"], at.at("capacity").key("storage"));
  const sources = Object.keys(spec ?? {}).filter((field) => !volumeFields.has(field));
  if (sources.length === 0) at.required("must specify a volume type");
  for (const extra of sources.slice(1)) at.at(extra).forbidden("may not specify more than 1 volume type");
  at.at("persistentVolumeReclaimPolicy").oneOf(spec?.persistentVolumeReclaimPolicy, ["Delete", "Recycle", "Retain"]);
  at.at("volumeMode").oneOf(spec?.volumeMode, ["Block", "Filesystem"]);
}

function validatePersistentVolumeUpdate(volume: PersistentVolume, old: PersistentVolume, problems: Problems): void {
  const source = ({ spec }: PersistentVolume): object =>
    Object.fromEntries(Object.entries(spec ?? {}).filter(([field]) => !volumeFields.has(field)));
  const at = problems.at("spec");
  const [csi, before] = [volume.spec?.csi, old.spec?.csi];
  // controllerExpandSecretRef may be set once after creation.
  const isAdded = csi !== undefined && before !== undefined && before.controllerExpandSecretRef === undefined;
  const present = isAdded
    ? { ...volume, spec: { ...volume.spec, csi: { ...csi, controllerExpandSecretRef: undefined } } }
    : volume;
  if (!jsonEqual(source(present), source(old))) {
    at.at("persistentvolumesource").forbidden("spec.persistentvolumesource is immutable after creation");
  }
  at.at("volumeMode").immutable(volume.spec?.volumeMode, old.spec?.volumeMode);
}
