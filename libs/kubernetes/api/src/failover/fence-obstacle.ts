// Which pods can be fenced. The fence stops a pod's own network traffic, and detaching its volumes stops its writes to
// storage. A pod with any other way to act, or one that cannot move, does not fail over and is left running.
import type { PersistentVolume, Pod, Volume } from "../gen/core-v1.ts";
import type { CSIDriver } from "../gen/storage-v1.ts";

/** A pod asks for fenced failover with the value `fence`. */
export const failoverAnnotation = "keelson.dev/failover";
/** On a CSIDriver: "true" if the storage takes no write from a node once ControllerUnpublishVolume has succeeded. */
const detachRevokesAnnotation = "keelson.dev/detach-revokes-access";
/** On a Node: "true" if its virtual machine is never suspended and resumed, or restored from a snapshot of its memory. */
export const neverSuspendedLabel = "keelson.dev/never-suspended";

export function asksForFence({ metadata }: Pick<Pod, "metadata">): boolean {
  return metadata.annotations?.[failoverAnnotation] === "fence";
}

export function detachRevokesAccess(driver: CSIDriver | undefined): boolean {
  return driver?.metadata.annotations?.[detachRevokesAnnotation] === "true";
}

/** The volume to which a claim of the pod is bound, and its CSIDriver if it has one. */
export type ClaimedStorage = { readonly volume: PersistentVolume; readonly driver: CSIDriver | undefined };

/** The names of the pod's PersistentVolumeClaims, including those of its ephemeral volumes. */
export function claimsToFence(pod: Pod): readonly string[] {
  return (pod.spec?.volumes ?? []).flatMap((volume) => claimNameOf(pod, volume) ?? []);
}

/**
 * Why the pod does not fail over, as a clause such as "it uses the host's network"; undefined if it does. A claim that is
 * missing from `storage`, because it is not bound yet, is no obstacle.
 */
export function fenceObstacle(pod: Pod, storage: ReadonlyMap<string, ClaimedStorage>): string | undefined {
  const { metadata, spec } = pod;
  if (metadata.ownerReferences?.some(({ kind }) => kind === "DaemonSet" || kind === "Node") === true)
    return "it belongs to its node";
  if (spec?.hostNetwork === true) return "it uses the host's network";
  if (metadata.annotations?.["k8s.v1.cni.cncf.io/networks"] !== undefined) return "it has further networks";
  if ((spec?.resourceClaims ?? []).length > 0) return "it claims devices, which may have their own network";
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const privileged = containers.find(({ securityContext }) => securityContext?.privileged === true);
  if (privileged !== undefined) return `its container ${privileged.name} is privileged`;
  for (const volume of spec?.volumes ?? []) {
    const isWritten = containers.some(
      ({ volumeMounts = [], volumeDevices = [] }) =>
        volumeMounts.some(({ name, readOnly }) => name === volume.name && readOnly !== true) ||
        volumeDevices.some(({ name }) => name === volume.name),
    );
    const claim = claimNameOf(pod, volume);
    const obstacle =
      claim === undefined
        ? inlineObstacle(volume, isWritten)
        : claimObstacle(storage.get(claim), isWritten && volume.persistentVolumeClaim?.readOnly !== true);
    if (obstacle !== undefined) return `its volume ${volume.name} ${obstacle}`;
  }
  return undefined;
}

const mountedByHost = "is mounted by the host, which could still write to it";

function claimNameOf(pod: Pod, { name, ephemeral, persistentVolumeClaim }: Volume): string | undefined {
  return ephemeral === undefined ? persistentVolumeClaim?.claimName : `${pod.metadata.name}-${name}`;
}

function inlineObstacle({ csi, hostPath, nfs }: Volume, isWritten: boolean): string | undefined {
  if (!isWritten) return undefined;
  if (hostPath !== undefined) return "is a writable path of the host";
  const remote = nfs ?? csi;
  return remote === undefined || remote.readOnly === true ? undefined : mountedByHost;
}

function claimObstacle(storage: ClaimedStorage | undefined, isWritten: boolean): string | undefined {
  if (storage === undefined) return undefined;
  const { volume, driver } = storage;
  const { accessModes = [], csi, hostPath, local, nfs } = volume.spec ?? {};
  if (local !== undefined || hostPath !== undefined) return "is on the node's own disk";
  if (!isWritten || (csi ?? nfs)?.readOnly === true) return undefined;
  if (csi === undefined || driver?.spec.attachRequired === false) return mountedByHost;
  // The successor waits for the detachment only if the volume cannot be on two nodes.
  if (accessModes.some((mode) => mode.endsWith("Many"))) return "can be attached to several nodes at once";
  if (detachRevokesAccess(driver)) return undefined;
  return `might be written after it is detached: the CSIDriver ${csi.driver} lacks the annotation ${detachRevokesAnnotation}=true`;
}
