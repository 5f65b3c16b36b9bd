// Plans the setup of each of a pod's volumes. An unsupported volume type is rejected by field name, so a pod never runs
// without a volume that it asked for.
import {
  localPath,
  parseQuantity,
  quantityValue,
  volumeAnnotations,
  type CSIVolumeSource,
  type HostPathVolumeSource,
  type NFSVolumeSource,
  type PersistentVolume,
  type Pod,
  type Volume,
} from "@keelson/api";
import { podMemoryLimitBytes, type Allocatable } from "../config/resource-value.ts";
import { persistentCsiSource, type CsiSource } from "../csi/source.ts";
import { bindFlagsOf, mountOptionsOf } from "./mount-options.ts";
import { nfsSource, type NfsSource } from "./nfs.ts";
import { filesSource, type FilesSource } from "./volume-files.ts";

export type VolumeSetup =
  /** A per-pod directory. With `memory` it is a tmpfs of at most `sizeBytes` (0 for unlimited). */
  | {
      readonly kind: "own";
      readonly directory: string;
      readonly memory: boolean;
      readonly sizeBytes: number;
      readonly files: FilesSource | undefined;
    }
  /** A host path, which must be of the given `type`. With `owned` the pod's fsGroup is applied to it. */
  | {
      readonly kind: "path";
      readonly path: string;
      readonly type: string;
      readonly owned: boolean;
      /** Mode of the directory if it has to be created; default 0o755. */
      readonly mode?: number;
      /** It is a raw block volume, for `volumeDevices`. */
      readonly isBlock?: boolean;
      /** It is the directory of the `local` PersistentVolume with this name. */
      readonly localVolume?: string;
      /** Those of its mount options that restrict it, such as `noexec`. */
      readonly bindFlags?: readonly string[];
      /** The local-path provisioner made the PersistentVolume with this name. */
      readonly provisionedVolume?: string;
    }
  | { readonly kind: "nfs"; readonly source: NfsSource }
  | { readonly kind: "claim"; readonly name: string; readonly ephemeral: boolean }
  | { readonly kind: "csi"; readonly source: CsiSource }
  | { readonly kind: "inline-csi"; readonly source: CSIVolumeSource }
  /** The runtime mounts it. */
  | { readonly kind: "image" }
  | { readonly kind: "refused"; readonly message: string };

/** Formats the message of a FailedMount Event. */
export function mountProblem(volume: string, why: string): { readonly message: string } {
  return { message: `MountVolume.SetUp failed for volume "${volume}" : ${why}` };
}

/** `allocatable` caps the size of memory-backed volumes. */
export function volumeSetup(pod: Pod, volume: Volume, allocatable: Allocatable): VolumeSetup {
  const files = filesSource(volume);
  const tmpfsBytes = (limit?: string): number => memoryBytes(pod, allocatable, limit);
  if (files !== undefined) {
    // Only ConfigMaps are written to disk; the other sources may contain secrets.
    const memory = volume.configMap === undefined;
    return { kind: "own", directory: filesDirectory(volume), memory, sizeBytes: memory ? tmpfsBytes() : 0, files };
  }
  const { emptyDir, ephemeral, hostPath, persistentVolumeClaim } = volume;
  if (emptyDir !== undefined) {
    const { medium = "", sizeLimit } = emptyDir;
    if (medium !== "" && medium !== "Memory")
      return { kind: "refused", message: `emptyDir.medium "${medium}" is not supported by this node` };
    const memory = medium === "Memory";
    const sizeBytes = memory ? tmpfsBytes(sizeLimit) : 0;
    return { kind: "own", directory: "empty-dir", memory, sizeBytes, files: undefined };
  }
  if (volume.image !== undefined) return { kind: "image" };
  if (volume.csi !== undefined) return { kind: "inline-csi", source: volume.csi };
  if (hostPath !== undefined) return hostPathSetup(hostPath);
  if (volume.nfs !== undefined) return nfsSetup(volume.nfs, { name: volume.name, readOnly: false, mountOptions: [] });
  if (persistentVolumeClaim !== undefined)
    return { kind: "claim", name: persistentVolumeClaim.claimName, ephemeral: false };
  if (ephemeral !== undefined) return { kind: "claim", name: `${pod.metadata?.name}-${volume.name}`, ephemeral: true };
  const field = Object.keys(volume).find((name) => name !== "name");
  return { kind: "refused", message: `volume type ${field ?? "(none)"} is not supported by this node` };
}

/** Plans a bound PersistentVolume. `readOnly` is the pod's setting for its claim. */
export function persistentVolumeSetup(volume: PersistentVolume, readOnly = false): VolumeSetup {
  const { metadata, spec } = volume;
  if (spec?.csi !== undefined) return { kind: "csi", source: persistentCsiSource(volume, spec.csi, readOnly) };
  if (spec?.volumeMode === "Block" && spec.local !== undefined)
    return { kind: "path", path: spec.local.path, type: "BlockDevice", owned: false, isBlock: true };
  if (spec?.volumeMode === "Block")
    return {
      kind: "refused",
      message: `volumeMode Block of PersistentVolume ${metadata?.name} is not supported by this node`,
    };
  const name = metadata?.name ?? "";
  const annotations = metadata?.annotations ?? {};
  const isProvisioned = annotations[volumeAnnotations.provisionedBy] === localPath.provisioner;
  const wasCreated = annotations[localPath.createdAnnotation] === "true";
  if (spec?.hostPath !== undefined) {
    const setup = hostPathSetup(spec.hostPath);
    if (!isProvisioned || setup.kind !== "path") return setup;
    // A newly provisioned volume is writable by any user.
    return { ...setup, type: wasCreated ? "Directory" : setup.type, mode: 0o777, provisionedVolume: name };
  }
  if (spec?.local !== undefined) {
    const type = annotations[localPath.createAnnotation] === "true" && !wasCreated ? "DirectoryOrCreate" : "Directory";
    const origin = isProvisioned ? { provisionedVolume: name } : {};
    const bindFlags = bindFlagsOf(volume);
    const local = { localVolume: name, ...origin, ...(bindFlags.length > 0 && { bindFlags }) };
    return { kind: "path", path: spec.local.path, type, owned: true, mode: 0o777, ...local };
  }
  if (spec?.nfs !== undefined) return nfsSetup(spec.nfs, { name, readOnly, mountOptions: mountOptionsOf(volume) });
  const general = ["accessModes", "capacity", "claimRef", "mountOptions", "nodeAffinity", "persistentVolumeReclaimPolicy", "storageClassName", "volumeAttributesClassName", "volumeMode"]; // prettier-ignore
  const field = Object.keys(spec ?? {}).find((name) => !general.includes(name)) ?? "(none)";
  return {
    kind: "refused",
    message: `type ${field} of PersistentVolume ${metadata?.name} is not supported by this node`,
  };
}

/** As upstream, fsGroup is not applied to host paths, even through a claim. */
function hostPathSetup({ path, type = "" }: HostPathVolumeSource): VolumeSetup {
  if (path.split("/").includes(".."))
    return { kind: "refused", message: `invalid HostPath \`${path}\`: must not contain '..'` };
  return { kind: "path", path, type, owned: false };
}

function nfsSetup(volume: NFSVolumeSource, use: Omit<NfsSource, "remote">): VolumeSetup {
  // The API accepts any text as the server, and `mount.nfs` would read this one as an option.
  if (volume.server.startsWith("-"))
    return { kind: "refused", message: `invalid NFS server ${JSON.stringify(volume.server)}` };
  return { kind: "nfs", source: nfsSource(volume, use) };
}

function filesDirectory({ configMap, secret, downwardAPI }: Volume): string {
  if (configMap !== undefined) return "configmap";
  if (secret !== undefined) return "secret";
  return downwardAPI === undefined ? "projected" : "downward-api";
}

/** The size of a memory-backed volume: the smallest of the pod's memory limit, allocatable and its sizeLimit. */
function memoryBytes(pod: Pod, allocatable: Allocatable, limit: string | undefined): number {
  const bounds = [bytesOf(allocatable["memory"]), podMemoryLimitBytes(pod), bytesOf(limit)];
  return bounds.reduce<number>((least, bound) => {
    if (bound === undefined || bound === 0) return least;
    return least === 0 ? bound : Math.min(least, bound);
  }, 0);
}

function bytesOf(text: string | undefined): number | undefined {
  const quantity = text === undefined ? undefined : parseQuantity(text);
  return quantity === undefined ? undefined : quantityValue(quantity);
}
