// Whether a replacement of a pod could run on another node. If none could, deleting the pod gains nothing, and would stop
// it when its node returns.
import {
  keyOf,
  type Node,
  nodeMatchesTerm,
  type ObjectView,
  type Pod,
  type PodSpec,
  resources,
  type ResourceType,
  untolerated,
} from "@keelson/api";
import { matchesNode } from "../daemonset/nodes.ts";
import { claimsOf } from "../shared/claims.ts";
import { controllerReferenceOf } from "../shared/owners.ts";

/** What `canMove` reads. */
export const resourcesOfMovability: readonly ResourceType[] = [
  resources.persistentvolumeclaims,
  resources.persistentvolumes,
  resources.replicasets,
  resources.replicationcontrollers,
];

/** Resources and other pods do not count: they change, and a pending replacement makes room or asks for a new node. */
export function canMove(view: ObjectView, pod: Pod, nodes: readonly Node[]): boolean {
  const spec = pod.spec && { ...pod.spec, nodeName: templateOf(view, pod)?.nodeName ?? "" };
  const affinities = claimsOf(pod).flatMap((key) => {
    const claim = view.get(resources.persistentvolumeclaims, key);
    // The replacement gets an ephemeral volume of its own.
    if (claim === undefined || controllerReferenceOf(claim)?.uid === pod.metadata.uid) return [];
    return view.get(resources.persistentvolumes, claim.spec?.volumeName ?? "")?.spec?.nodeAffinity?.required ?? [];
  });
  return nodes.some(
    (node) =>
      keyOf(node) !== pod.spec?.nodeName &&
      matchesNode(spec, node) &&
      untolerated(node.spec?.taints ?? [], spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]) === undefined &&
      affinities.every(({ nodeSelectorTerms }) => nodeSelectorTerms.some((term) => nodeMatchesTerm(node, term))),
  );
}

/** Only the template shows whether the pod's node was chosen by the scheduler. */
function templateOf(view: ObjectView, pod: Pod): PodSpec | undefined {
  const owner = controllerReferenceOf(pod);
  const key = `${pod.metadata.namespace}/${owner?.name}`;
  if (owner?.kind === "ReplicaSet") return view.get(resources.replicasets, key)?.spec?.template?.spec;
  if (owner?.kind === "ReplicationController")
    return view.get(resources.replicationcontrollers, key)?.spec?.template?.spec;
  return undefined;
}
