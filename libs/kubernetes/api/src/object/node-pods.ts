// The pods that belong to their node: mirror pods, which stand for a kubelet's static pods, and daemon pods.
import { controllerOf, type KubeObject } from "./kube-object.ts";

export const mirrorAnnotation = "kubernetes.io/config.mirror";

export function isMirrorPod(pod: Pick<KubeObject, "metadata">): boolean {
  return pod.metadata.annotations?.[mirrorAnnotation] !== undefined;
}

/** Whether a drain evicts the pod. A daemon pod would come back, and the API cannot stop a static pod. */
export function isDrainable(pod: Pick<KubeObject, "metadata">): boolean {
  return !isMirrorPod(pod) && controllerOf(pod)?.kind !== "DaemonSet";
}
