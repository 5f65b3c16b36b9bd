// What a pod or a PersistentVolume says about a CSI volume, and what follows from it for the calls to its driver.
import type {
  CSIDriverSpec,
  CSIPersistentVolumeSource,
  CsiVolumeId,
  CSIVolumeSource,
  ObjectKey,
  PersistentVolume,
  Pod,
  SecretReference,
  Sha256Hex,
} from "@keelson/api";
import type { Init } from "@keelson/base";
import { csi } from "@keelson/wire/external";

export type CsiSource = CsiVolumeId & {
  /** The PersistentVolume's name, or an inline volume's name in its pod. */
  readonly name: string;
  /** Undefined for an inline volume. */
  readonly claim: ObjectKey | undefined;
  readonly isBlock: boolean;
  readonly readOnly: boolean;
  readonly fsType: string;
  readonly accessModes: readonly string[];
  readonly mountOptions: readonly string[];
  readonly attributes: Readonly<Record<string, string>>;
  readonly secrets: { readonly [Call in "stage" | "publish" | "expand"]?: ObjectKey | undefined };
};

/** The values of `csi.NodeRpcType` that a driver reports. */
export type CsiCapabilities = ReadonlySet<number>;

export function persistentCsiSource(
  { metadata, spec }: PersistentVolume,
  source: CSIPersistentVolumeSource,
  readOnly: boolean,
): CsiSource {
  const keyOf = (reference: SecretReference | undefined): ObjectKey | undefined =>
    reference === undefined ? undefined : `${reference.namespace}/${reference.name}`;
  return {
    driver: source.driver,
    volumeHandle: source.volumeHandle,
    name: metadata.name ?? "",
    claim: keyOf(spec?.claimRef),
    isBlock: spec?.volumeMode === "Block",
    readOnly,
    fsType: source.fsType ?? "",
    accessModes: spec?.accessModes ?? [],
    mountOptions: spec?.mountOptions ?? [],
    attributes: source.volumeAttributes ?? {},
    secrets: {
      stage: keyOf(source.nodeStageSecretRef),
      publish: keyOf(source.nodePublishSecretRef),
      expand: keyOf(source.nodeExpandSecretRef),
    },
  };
}

export function inlineCsiSource(
  { metadata }: Pod,
  { name, source }: { readonly name: string; readonly source: CSIVolumeSource },
  sha256: Sha256Hex,
): CsiSource {
  const secret = source.nodePublishSecretRef?.name;
  return {
    driver: source.driver,
    volumeHandle: `csi-${sha256(`${metadata?.uid}${name}`)}`,
    name,
    claim: undefined,
    isBlock: false,
    readOnly: source.readOnly === true,
    fsType: source.fsType ?? "",
    accessModes: ["ReadWriteOnce"],
    mountOptions: [],
    attributes: source.volumeAttributes ?? {},
    secrets: { publish: secret === undefined ? undefined : `${metadata?.namespace}/${secret}` },
  };
}

/** Why the driver cannot serve this kind of volume. Without a CSIDriver object, it serves only persistent ones. */
export function lifecycleProblem({ claim, driver }: CsiSource, spec: CSIDriverSpec | undefined): string | undefined {
  const mode = claim === undefined ? "Ephemeral" : "Persistent";
  const modes = spec?.volumeLifecycleModes ?? ["Persistent"];
  if (modes.includes(mode)) return undefined;
  const reason = spec === undefined ? "no CSIDriver object" : `only supports ${JSON.stringify(modes)}`;
  return `volume mode "${mode}" not supported by driver ${driver} (${reason})`;
}

export function volumeCapability(source: CsiSource, pod: Pod, can: CsiCapabilities): Init<csi.VolumeCapability> {
  const accessMode = { mode: accessModeOf(source.accessModes[0], can) };
  if (source.isBlock) return { accessMode, block: {} };
  const group = can.has(csi.NodeRpcType.VOLUME_MOUNT_GROUP) ? pod.spec?.securityContext?.fsGroup : undefined;
  const mount = { fsType: source.fsType, mountFlags: source.mountOptions, volumeMountGroup: String(group ?? "") };
  return { accessMode, mount };
}

function accessModeOf(mode: string | undefined, can: CsiCapabilities): number {
  if (mode === "ReadOnlyMany") return csi.Mode.MULTI_NODE_READER_ONLY;
  if (mode === "ReadWriteMany") return csi.Mode.MULTI_NODE_MULTI_WRITER;
  if (!can.has(csi.NodeRpcType.SINGLE_NODE_MULTI_WRITER_MODES)) return csi.Mode.SINGLE_NODE_WRITER;
  return mode === "ReadWriteOncePod" ? csi.Mode.SINGLE_NODE_SINGLE_WRITER : csi.Mode.SINGLE_NODE_MULTI_WRITER;
}

/** What a driver with `podInfoOnMount` is told. */
export function podInfoAttributes({ metadata, spec }: Pod, { claim }: CsiSource): Readonly<Record<string, string>> {
  return {
    "csi.storage.k8s.io/pod.name": metadata?.name ?? "",
    "csi.storage.k8s.io/pod.namespace": metadata?.namespace ?? "",
    "csi.storage.k8s.io/pod.uid": metadata?.uid ?? "",
    "csi.storage.k8s.io/serviceAccount.name": spec?.serviceAccountName ?? "",
    "csi.storage.k8s.io/ephemeral": String(claim === undefined),
  };
}

/** Whether the kubelet applies a pod's `fsGroup` to the volume's files. */
export function takesFsGroup(source: CsiSource, spec: CSIDriverSpec | undefined, can: CsiCapabilities): boolean {
  if (source.isBlock || source.readOnly || can.has(csi.NodeRpcType.VOLUME_MOUNT_GROUP)) return false;
  const policy = spec?.fsGroupPolicy ?? "ReadWriteOnceWithFSType";
  if (policy !== "ReadWriteOnceWithFSType") return policy === "File";
  return source.fsType !== "" && source.accessModes.some((mode) => mode.startsWith("ReadWriteOnce"));
}
