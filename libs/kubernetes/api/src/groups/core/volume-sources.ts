// Validation of the volume sources that pods and PersistentVolumes share. A PersistentVolume has further rules for the
// namespaces of its references.
import type { AzureDiskVolumeSource, ISCSIVolumeSource, Volume } from "../../gen/core-v1.ts";
import type { Draft } from "../../object/json.ts";
import { dnsLabelProblems, dnsSubdomainProblems } from "../../validation/names.ts";
import { backstepProblems } from "../../validation/paths.ts";
import type { Problems } from "../../validation/problems.ts";

/** The rules of some volume sources, by their field. */
export type SourceRules<Field extends keyof Volume> = {
  readonly [F in Field]: (source: NonNullable<Volume[F]>, problems: Problems) => void;
};

type SharedSource =
  | "awsElasticBlockStore"
  | "azureDisk"
  | "azureFile"
  | "cephfs"
  | "cinder"
  | "fc"
  | "flexVolume"
  | "flocker"
  | "gcePersistentDisk"
  | "glusterfs"
  | "hostPath"
  | "iscsi"
  | "nfs"
  | "photonPersistentDisk"
  | "portworxVolume"
  | "quobyte"
  | "rbd"
  | "scaleIO"
  | "storageos"
  | "vsphereVolume";

const hostPathTypes = [
  "",
  "BlockDevice",
  "CharDevice",
  "Directory",
  "DirectoryOrCreate",
  "File",
  "FileOrCreate",
  "Socket",
];
const csiDriverNameMax = 63;
const quobyteTenantMax = 64;

export const sharedSourceRules: SourceRules<SharedSource> = {
  awsElasticBlockStore(source, at) {
    requireFields(source, ["volumeID"], at);
    at.at("partition").between(source.partition, 1, 255);
  },
  azureDisk: validateAzureDisk,
  azureFile: (source, at) => requireFields(source, ["secretName", "shareName"], at),
  cephfs: (source, at) => requireFields(source, ["monitors"], at),
  cinder(source, at) {
    requireFields(source, ["volumeID"], at);
    if (source.secretRef !== undefined) at.at("secretRef.name").requiredText(source.secretRef.name);
  },
  fc({ lun, targetWWNs, wwids }, at) {
    if (targetWWNs === undefined) {
      if (wwids === undefined) at.at("targetWWNs").required("must specify either targetWWNs or wwids, but not both");
      return;
    }
    if (wwids !== undefined)
      at.at("targetWWNs").invalid(targetWWNs, "targetWWNs and wwids can not be specified simultaneously");
    if (lun === undefined) at.at("lun").required("lun is required if targetWWNs is specified");
    at.at("lun").between(lun, 0, 255);
  },
  flexVolume(source, at) {
    requireFields(source, ["driver"], at);
    for (const key of Object.keys(source.options ?? {}))
      if (/^([^/]*\.)?(kubernetes|k8s)\.io(\/|$)/i.test(key))
        at.at("options").key(key).invalid(key, "kubernetes.io and k8s.io namespaces are reserved");
  },
  flocker({ datasetName, datasetUUID }, at) {
    if (datasetName === undefined && datasetUUID === undefined)
      at.required("one of datasetName and datasetUUID is required");
    if (datasetName !== undefined && datasetUUID !== undefined)
      at.invalid("resource", "datasetName and datasetUUID can not be specified simultaneously");
    if (datasetName?.includes("/") === true) at.at("datasetName").invalid(datasetName, "must not contain '/'");
  },
  gcePersistentDisk(source, at) {
    requireFields(source, ["pdName"], at);
    at.at("partition").between(source.partition, 1, 255);
  },
  glusterfs: (source, at) => requireFields(source, ["endpoints", "path"], at),
  hostPath({ path, type }, at) {
    at.at("path").requiredText(path, backstepProblems);
    if (path !== "") at.at("type").optionalOneOf(type, hostPathTypes);
  },
  iscsi: validateIscsi,
  nfs(source, at) {
    requireFields(source, ["server", "path"], at);
    if (!source.path.startsWith("/")) at.at("path").invalid(source.path, "must be an absolute path");
  },
  photonPersistentDisk: (source, at) => requireFields(source, ["pdID"], at),
  portworxVolume: (source, at) => requireFields(source, ["volumeID"], at),
  quobyte({ registry, tenant = "", volume }, at) {
    const form = "must be a host:port pair or multiple pairs separated by commas";
    if (registry === "") at.at("registry").required(form);
    else if (tenant.length > quobyteTenantMax)
      at.at("tenant").required(`must be a UUID and may not exceed a length of ${quobyteTenantMax} characters`);
    else if (!registry.split(",").every((pair) => /^(\[[^[\]]*\]|[^:[\]]*):[^:[\]]*$/.test(pair)))
      at.at("registry").invalid(registry, form);
    at.at("volume").requiredText(volume);
  },
  rbd: (source, at) => requireFields(source, ["monitors", "image"], at),
  scaleIO: (source, at) => requireFields(source, ["gateway", "system", "volumeName"], at),
  storageos({ secretRef, volumeName, volumeNamespace }, at) {
    at.at("volumeName").requiredText(volumeName, dnsLabelProblems);
    at.at("volumeNamespace").optionalText(volumeNamespace, dnsLabelProblems);
    if (secretRef !== undefined) at.at("secretRef.name").requiredText(secretRef.name);
  },
  vsphereVolume: (source, at) => requireFields(source, ["volumePath"], at),
};

export function validateCsiDriverName(name: string, problems: Problems): void {
  if (name.length > csiDriverNameMax) problems.tooLong(csiDriverNameMax);
  problems.requiredText(name);
  problems.invalidAll(name, dnsSubdomainProblems(name.toLowerCase()));
}

function requireFields<Field extends string>(
  source: { readonly [F in NoInfer<Field>]?: { readonly length: number } | undefined },
  fields: readonly Field[],
  problems: Problems,
): void {
  for (const field of fields) if ((source[field]?.length ?? 0) === 0) problems.at(field).required();
}

const azureUris = {
  managed: "/subscriptions/{sub-id}/resourcegroups/{group-name}/providers/microsoft.compute/disks/{disk-id}",
  blob: "https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd",
};

function validateAzureDisk(source: AzureDiskVolumeSource, at: Problems): void {
  requireFields(source, ["diskName", "diskURI"], at);
  at.at("cachingMode").optionalOneOf(source.cachingMode, ["None", "ReadOnly", "ReadWrite"]);
  at.at("kind").optionalOneOf(source.kind, ["Dedicated", "Managed", "Shared"]);
  const form = source.kind === "Managed" ? azureUris.managed : azureUris.blob;
  if (!source.diskURI.startsWith(form.slice(0, form.indexOf("{"))))
    at.at("diskURI").notSupported(source.diskURI, [form]);
}

/** The three formats of an iSCSI name (RFC 3720 and RFC 3980), by their prefix. */
const iscsiFormats: ReadonlyMap<string, RegExp> = new Map([
  ["iqn", /^iqn\.\d{4}-\d{2}\.[a-zA-Z0-9.-]+:[^,;*&$|\s]+$/],
  ["eui", /^eui.[a-zA-Z0-9]{16}$/],
  ["naa", /^naa.[a-zA-Z0-9]{32}$/],
]);

function iscsiNameProblems(name: string): string[] {
  const format = iscsiFormats.get(name.slice(0, 3));
  if (format === undefined) return ["must be valid format starting with iqn, eui, or naa"];
  return format.test(name) ? [] : ["must be valid format"];
}

function validateIscsi(source: ISCSIVolumeSource, at: Problems): void {
  requireFields(source, ["targetPortal"], at);
  at.at("iqn").requiredText(source.iqn, iscsiNameProblems);
  at.at("lun").between(source.lun, 0, 255);
  if ((source.chapAuthDiscovery === true || source.chapAuthSession === true) && source.secretRef === undefined)
    at.at("secretRef").required();
  at.at("initiatorname").optionalText(source.initiatorName, iscsiNameProblems);
}

/** Sets the defaults of the shared sources, in a pod's volume or the spec of a PersistentVolume. */
export function defaultSharedSources(
  sources: Draft<Pick<Volume, "azureDisk" | "hostPath" | "iscsi" | "rbd" | "scaleIO">>,
): void {
  const { azureDisk, hostPath, iscsi, rbd, scaleIO } = sources;
  if (hostPath !== undefined) hostPath.type ??= "";
  if (iscsi !== undefined) iscsi.iscsiInterface ??= "default";
  if (azureDisk !== undefined) {
    azureDisk.cachingMode ??= "ReadWrite";
    azureDisk.fsType ??= "ext4";
    azureDisk.kind ??= "Shared";
    azureDisk.readOnly ??= false;
  }
  if (rbd !== undefined) {
    rbd.keyring ??= "/etc/ceph/keyring";
    rbd.pool ??= "rbd";
    rbd.user ??= "admin";
  }
  if (scaleIO !== undefined) {
    scaleIO.fsType ??= "xfs";
    scaleIO.storageMode ??= "ThinProvisioned";
  }
}
