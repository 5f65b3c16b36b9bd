// Which pods may safely run twice. Those of a lost node are replaced without proof that they have stopped.
import { type ObjectView, type Pod, type PodSpec, resources, type Toleration, tolerates } from "@keelson/api";
import { controllerReferenceOf } from "../shared/owners.ts";
import { defaultTolerationSeconds, unreachableTaint } from "../tainteviction/controller.ts";

/** Volumes that are made for each pod, or that any number of nodes may mount. */
const unsharedOrSharable = [
  "configMap",
  "csi",
  "downwardAPI",
  "emptyDir",
  "ephemeral",
  "image",
  "nfs",
  "projected",
  "secret",
] as const;

/**
 * True for a pod whose owner starts another beside it in any rollout or deletion, and which holds nothing that only one
 * may have. A Job's pod is not of that kind: its work would be done twice, and its deletion counts as a failure.
 */
export function mayRunTwice(view: ObjectView, pod: Pod): boolean {
  const template = replicatedTemplateOf(view, pod);
  if (template === undefined || (template.tolerations ?? []).some(coversLoss)) return false;
  // A webhook or the API server's flags may have chosen another time than the default.
  const added = (pod.spec?.tolerations ?? []).filter(coversLoss);
  if (added.some(({ tolerationSeconds }) => Number(tolerationSeconds) !== defaultTolerationSeconds)) return false;
  if (pod.spec?.resourceClaims?.some(({ resourceClaimName }) => resourceClaimName !== undefined) === true) return false;
  return (pod.spec?.volumes ?? []).every((volume) => {
    if (volume.persistentVolumeClaim !== undefined)
      return isSharable(view, `${pod.metadata.namespace}/${volume.persistentVolumeClaim.claimName}`);
    if (volume.hostPath !== undefined) return isOnlyRead(pod, volume.name);
    return unsharedOrSharable.some((source) => volume[source] !== undefined);
  });
}

function coversLoss(toleration: Toleration): boolean {
  return tolerates(toleration, unreachableTaint);
}

/** The template of the pod's ReplicaSet or ReplicationController, unless a Deployment forbids two versions at a time. */
function replicatedTemplateOf(view: ObjectView, pod: Pod): PodSpec | undefined {
  const { namespace } = pod.metadata;
  const owner = controllerReferenceOf(pod);
  const key = `${namespace}/${owner?.name}`;
  if (owner?.kind === "ReplicationController") {
    const controller = view.get(resources.replicationcontrollers, key);
    return controller?.metadata.uid === owner.uid ? controller?.spec?.template?.spec : undefined;
  }
  const set = owner?.kind === "ReplicaSet" ? view.get(resources.replicasets, key) : undefined;
  if (set === undefined || set.metadata.uid !== owner?.uid) return undefined;
  const parent = controllerReferenceOf(set);
  if (parent?.kind !== "Deployment") return set.spec?.template?.spec;
  const deployment = view.get(resources.deployments, `${namespace}/${parent.name}`);
  return deployment?.spec?.strategy?.type === "RollingUpdate" ? set.spec?.template?.spec : undefined;
}

/** The claim's own modes count, not its volume's: a user who asks for one writer relies on it. */
function isSharable(view: ObjectView, claimKey: string): boolean {
  const modes = view.get(resources.persistentvolumeclaims, claimKey)?.spec?.accessModes ?? [];
  return modes.includes("ReadWriteMany") || (modes.length > 0 && modes.every((mode) => mode === "ReadOnlyMany"));
}

function isOnlyRead({ spec }: Pod, volumeName: string): boolean {
  const mounts = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(
    ({ volumeMounts = [] }) => volumeMounts,
  );
  return mounts.every(({ name, readOnly }) => name !== volumeName || readOnly === true);
}
