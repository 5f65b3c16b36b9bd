// Validation of a PersistentVolume's spec, which also occurs inline in a VolumeAttachment.
import type { CSIPersistentVolumeSource, PersistentVolumeSpec, SecretReference } from "../../../gen/core-v1.ts";
import { dnsLabelProblems, dnsSubdomainProblems } from "../../../validation/names.ts";
import { validateNodeSelector } from "../../../validation/node-selector.ts";
import { backstepProblems } from "../../../validation/paths.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateAccessModes, validatePositive, validateVolumeAmount, validateVolumeMode } from "../volume-access.ts";
import { sharedSourceRules, validateCsiDriverName } from "../volume-sources.ts";

/** In upstream's order: of two sources, the later one is reported. */
export const sourceFields = [
  "hostPath",
  "gcePersistentDisk",
  "awsElasticBlockStore",
  "glusterfs",
  "flocker",
  "nfs",
  "rbd",
  "quobyte",
  "cephfs",
  "iscsi",
  "cinder",
  "fc",
  "flexVolume",
  "azureFile",
  "vsphereVolume",
  "photonPersistentDisk",
  "portworxVolume",
  "azureDisk",
  "scaleIO",
  "local",
  "storageos",
  "csi",
] as const;

type SourceField = (typeof sourceFields)[number];
type SourceRule<Field extends SourceField> = (source: NonNullable<PersistentVolumeSpec[Field]>, at: Problems) => void;

const sourceRules: { readonly [Field in SourceField]: SourceRule<Field> } = {
  ...sharedSourceRules,
  azureFile(source, at) {
    sharedSourceRules.azureFile(source, at);
    if (source.secretNamespace === "") at.at("secretNamespace").required();
  },
  cinder(source, at) {
    sharedSourceRules.cinder(source, at);
    if (source.secretRef !== undefined) at.at("secretRef.namespace").requiredText(source.secretRef.namespace);
  },
  csi: validateCsi,
  glusterfs(source, at) {
    sharedSourceRules.glusterfs(source, at);
    const namespace = source.endpointsNamespace;
    if (namespace !== "") at.at("endpointsNamespace").optionalText(namespace, dnsLabelProblems);
    else at.at("endpointsNamespace").invalid("", "if the endpointnamespace is set, it must be a valid namespace name");
  },
  iscsi(source, at) {
    sharedSourceRules.iscsi(source, at);
    if (source.secretRef !== undefined) at.at("secretRef.name").requiredText(source.secretRef.name);
  },
  local: ({ path }, at) => at.at("path").requiredText(path, backstepProblems),
  storageos(source, at) {
    sharedSourceRules.storageos(source, at);
    if (source.secretRef !== undefined) at.at("secretRef.namespace").requiredText(source.secretRef.namespace);
  },
};

/** `problems` is at the spec, here and below. */
export function validateVolumeSpec(spec: PersistentVolumeSpec, problems: Problems): void {
  validateCommon(spec, problems);
  const capacity = Object.entries(spec.capacity ?? {});
  if (capacity.length === 0) problems.at("capacity").required();
  if (capacity.length !== 1 || spec.capacity?.["storage"] === undefined)
    problems.at("capacity").notSupported(spec.capacity ?? null, ["storage"]);
  for (const [name, amount] of capacity) {
    validateVolumeAmount(amount, problems.at("capacity").key(name));
    validatePositive(amount, problems.at("capacity").key(name));
  }
  const policy = spec.persistentVolumeReclaimPolicy;
  problems.at("persistentVolumeReclaimPolicy").optionalOneOf(policy, ["Delete", "Recycle", "Retain"]);
  if (policy === "Recycle" && /^\/(\.?\/)*\.?$/.test(spec.hostPath?.path ?? ""))
    problems.at("persistentVolumeReclaimPolicy").forbidden("may not be 'recycle' for a hostPath mount of '/'");
  if (spec.nodeAffinity?.required !== undefined)
    validateNodeSelector(spec.nodeAffinity.required, problems.at("nodeAffinity.required"));
  else if (spec.nodeAffinity !== undefined)
    problems.at("nodeAffinity.required").required("must specify required node constraints");
  problems.at("storageClassName").optionalText(spec.storageClassName, dnsSubdomainProblems);
  validateVolumeMode(spec.volumeMode, problems.at("volumeMode"));

  const attributes = spec.volumeAttributesClassName;
  if (attributes === undefined) return;
  if (attributes === "") problems.at("volumeAttributesClassName").required("an empty string is disallowed");
  else problems.at("volumeAttributesClassName").optionalText(attributes, dnsSubdomainProblems);
  if (spec.csi === undefined) problems.at("csi").required("has to be specified when using volumeAttributesClassName");
}

export function validateInlineVolumeSpec(spec: PersistentVolumeSpec, problems: Problems): void {
  const inline = "in the context of inline volumes";
  validateCommon(spec, problems);
  if (spec.csi === undefined) problems.at("csi").required(`has to be specified ${inline}`);
  for (const field of ["capacity", "claimRef", "nodeAffinity", "storageClassName"] as const)
    if (spec[field] !== undefined) problems.at(field).forbidden(`may not be specified ${inline}`);
  if ((spec.persistentVolumeReclaimPolicy ?? "Retain") !== "Retain")
    problems.at("persistentVolumeReclaimPolicy").forbidden(`may only be Retain ${inline}`);
  if ((spec.volumeMode ?? "Filesystem") !== "Filesystem")
    problems.at("volumeMode").forbidden(`may not specify volumeMode other than Filesystem ${inline}`);
}

function validateCommon(spec: PersistentVolumeSpec, problems: Problems): void {
  if (spec.accessModes === undefined) problems.at("accessModes").required();
  else validateAccessModes(spec.accessModes, problems.at("accessModes"));

  const [first, ...others] = sourceFields.filter((field) => spec[field] !== undefined);
  if (first === undefined) problems.required("must specify a volume type");
  else (sourceRules[first] as (source: unknown, at: Problems) => void)(spec[first], problems.at(pathOf(first)));
  for (const field of others)
    problems.at(field === "cephfs" ? "cephFS" : field).forbidden("may not specify more than 1 volume type");
  if (first === "local" && spec.nodeAffinity === undefined)
    problems.at("nodeAffinity").required("Local volume requires node affinity");
}

/** Upstream's errors have another name for one source. */
function pathOf(field: SourceField): string {
  return field === "gcePersistentDisk" ? "persistentDisk" : field;
}

function validateCsi(source: CSIPersistentVolumeSource, at: Problems): void {
  validateCsiDriverName(source.driver, at.at("driver"));
  at.at("volumeHandle").requiredText(source.volumeHandle);
  // Upstream does not check `nodeStageSecretRef`.
  for (const field of [
    "controllerExpandSecretRef",
    "controllerPublishSecretRef",
    "nodeExpandSecretRef",
    "nodePublishSecretRef",
  ] as const)
    validateSecretReference(source[field], at.at(field));
}

function validateSecretReference(reference: SecretReference | undefined, at: Problems): void {
  if (reference === undefined) return;
  at.at("name").requiredText(reference.name, dnsSubdomainProblems);
  at.at("namespace").requiredText(reference.namespace, dnsLabelProblems);
}
