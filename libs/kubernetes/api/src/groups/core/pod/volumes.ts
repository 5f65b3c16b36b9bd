// Validation of a pod's volumes.
import type { EphemeralVolumeSource, Pod, Volume } from "../../../gen/core-v1.ts";
import { dnsLabelProblems, dnsSubdomainProblems } from "../../../validation/names.ts";
import { validateAnnotations, validateLabels } from "../../../validation/object-meta-validation.ts";
import { descendingPathProblems } from "../../../validation/paths.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateClaimSpec } from "../persistent-volume-claim/spec.ts";
import { sharedSourceRules, type SourceRules, validateCsiDriverName } from "../volume-sources.ts";
import { fileSourceRules } from "./file-volumes.ts";

type Source = Exclude<keyof Volume, "name">;

const sourceRules: SourceRules<Source> = {
  ...sharedSourceRules,
  ...fileSourceRules,
  csi({ driver, nodePublishSecretRef: secret }, at) {
    validateCsiDriverName(driver, at.at("driver"));
    if (secret?.name !== undefined) at.at("name").optionalText(secret.name, dnsSubdomainProblems);
    else if (secret !== undefined) at.at("nodePublishSecretRef.name").required();
  },
  emptyDir({ sizeLimit }, at) {
    if (sizeLimit?.startsWith("-") === true)
      at.at("sizeLimit").forbidden("SizeLimit field must be a valid resource quantity");
  },
  ephemeral: validateEphemeral,
  gitRepo({ directory, repository }, at) {
    at.at("repository").requiredText(repository);
    at.at("directory").optionalText(directory, descendingPathProblems);
  },
  image: ({ pullPolicy }, at) => at.at("pullPolicy").oneOf(pullPolicy, ["Always", "IfNotPresent", "Never"]),
  persistentVolumeClaim: ({ claimName }, at) => at.at("claimName").requiredText(claimName),
};

/** Of several sources in one volume, upstream validates the first in this order and forbids the others. */
const sourceOrder: readonly string[] = [
  ..."emptyDir hostPath gitRepo gcePersistentDisk awsElasticBlockStore secret nfs iscsi glusterfs flocker".split(" "),
  ..."persistentVolumeClaim rbd cinder cephfs quobyte downwardAPI fc flexVolume configMap azureFile".split(" "),
  ..."vsphereVolume photonPersistentDisk portworxVolume azureDisk storageos projected scaleIO csi ephemeral image".split(
    " ",
  ),
];

const iscsiNameLengthMax = 64;

/** Returns the valid volumes. `pod` is undefined for a template. */
export function validateVolumes(
  volumes: readonly Volume[] | undefined,
  pod: Pod | undefined,
  problems: Problems,
): ReadonlyMap<string, Volume> {
  const valid = new Map<string, Volume>();
  const ephemeral = pod === undefined ? [] : volumes?.filter((volume) => volume.ephemeral !== undefined);
  const ownClaims = new Set(ephemeral?.map(({ name }) => `${pod?.metadata.name}-${name}`));
  problems.each(volumes, (volume, at) => {
    const before = problems.count;
    validateSource(volume, pod, at);
    at.at("name").requiredText(volume.name, dnsLabelProblems);
    if (valid.has(volume.name)) at.at("name").duplicate(volume.name);
    if (problems.count === before) valid.set(volume.name, volume);
    const claim = volume.persistentVolumeClaim?.claimName;
    if (claim !== undefined && ownClaims.has(claim))
      at.at("persistentVolumeClaim.claimName").invalid(
        claim,
        "must not reference a PVC that gets created for an ephemeral volume",
      );
  });
  return valid;
}

function validateSource(volume: Volume, pod: Pod | undefined, at: Problems): void {
  const sources = Object.keys(volume).filter((field): field is Source => Object.hasOwn(sourceRules, field));
  const [source, ...others] = sources.sort((a, b) => sourceOrder.indexOf(a) - sourceOrder.indexOf(b));
  if (source === undefined) return at.required("must specify a volume type");
  applyRules(source, volume, at.at(source === "gcePersistentDisk" ? "persistentDisk" : source));
  for (const other of others)
    at.at(other === "cephfs" ? "cephFS" : other === "downwardAPI" ? "downwarAPI" : other).forbidden(
      "may not specify more than 1 volume type",
    );

  const { iscsi, name } = volume;
  if (iscsi?.initiatorName !== undefined && `${name}:${iscsi.targetPortal}`.length > iscsiNameLengthMax)
    at.at("name").invalid(
      name,
      `Total length of <volume name>:<iscsi.targetPortal> must be under ${iscsiNameLengthMax} characters if iscsi.initiatorName is specified.`,
    );
  if (source === "image") at.at("image.reference").requiredText(volume.image?.reference);
  if (pod === undefined) return;
  if (source !== "ephemeral" || pod.metadata.name === undefined || name === "") return;
  const claim = `${pod.metadata.name}-${name}`;
  for (const detail of dnsSubdomainProblems(claim))
    at.at("name").invalid(name, `PVC name ${JSON.stringify(claim)}: ${detail}`);
}

function applyRules<S extends Source>(source: S, volume: Volume, problems: Problems): void {
  const value = volume[source];
  if (value !== undefined) sourceRules[source](value, problems);
}

function validateEphemeral({ volumeClaimTemplate: template }: EphemeralVolumeSource, problems: Problems): void {
  const at = problems.at("volumeClaimTemplate");
  if (template === undefined) return at.required();
  const { annotations, labels, ...others } = template.metadata ?? {};
  validateAnnotations(annotations, at.at("metadata.annotations"));
  validateLabels(labels, at.at("metadata.labels"));
  for (const [field, value] of Object.entries(others))
    if (value !== null)
      at.at("metadata")
        .at(field === "uid" ? "uID" : field)
        .forbidden("cannot be set");
  validateClaimSpec(template.spec, at.at("spec"));
}
