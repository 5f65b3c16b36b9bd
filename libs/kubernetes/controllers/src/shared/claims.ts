// The claims that a pod uses, including those of its generic ephemeral volumes.
import { keyOf, resources, viewIndex, type ObjectKey, type Pod } from "@keelson/api";

/** Keys of the claims behind the pod's volumes. */
export function claimsOf(pod: Pod): readonly ObjectKey[] {
  const namespace = pod.metadata.namespace ?? "";
  return (pod.spec?.volumes ?? []).flatMap((volume) => {
    if (volume.persistentVolumeClaim !== undefined) return [`${namespace}/${volume.persistentVolumeClaim.claimName}`];
    return volume.ephemeral === undefined ? [] : [`${keyOf(pod)}-${volume.name}`];
  });
}

export const podsByClaim = viewIndex(resources.pods, "claim", claimsOf);
