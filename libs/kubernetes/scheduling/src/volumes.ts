// Plans what a pod's claims need on a node: existing volumes to bind, and volumes to provision. The filter and the
// binding step share this plan, so that they cannot disagree.
import {
  classOfClaim,
  compareQuantity,
  findVolume,
  isFullyBound,
  quantityOf,
  volumeAnnotations,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  labelsMatch,
  meets,
  nodeMatchesTerm,
} from "@keelson/api";
import type { ClusterView } from "./cluster/cluster-view.ts";
import type { PodInfo } from "./cluster/pod-info.ts";

export type VolumePlan = {
  /** Claims to bind to an existing volume. */
  readonly reserve: readonly { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume }[];
  /** Claims to provision on this node; the selected node is not recorded on them yet. */
  readonly provision: readonly PersistentVolumeClaim[];
  /** Claims whose binding is already in progress. */
  readonly awaited: readonly PersistentVolumeClaim[];
};

export type VolumeProblem =
  | "node(s) didn't match PersistentVolume's node affinity"
  | "node(s) didn't find available persistent volumes to bind"
  | "node(s) did not have enough free storage"
  | "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)";

/** Plans the pod's claims on `node`. All claims must exist. */
export function planVolumes(pod: PodInfo, node: Node, view: ClusterView): VolumePlan | VolumeProblem {
  const { volumes } = view;
  const claims = pod.claims.flatMap(({ key }) => volumes.claim(key) ?? []);
  const reserve: { readonly claim: PersistentVolumeClaim; readonly volume: PersistentVolume }[] = [];
  const provision: PersistentVolumeClaim[] = [];
  const awaited: PersistentVolumeClaim[] = [];
  // Match the smallest claim first, so that it does not take a volume that a larger one needs.
  for (const claim of claims.toSorted((a, b) => compareQuantity(sizeOf(a), sizeOf(b)))) {
    if (isFullyBound(claim)) {
      const volume = volumes.volume(claim.spec?.volumeName ?? "");
      if (volume === undefined) return "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)";
      if (!matchesVolumeAffinity(volume, node)) return "node(s) didn't match PersistentVolume's node affinity";
      continue;
    }
    const selected = claim.metadata.annotations?.[volumeAnnotations.selectedNode];
    if (selected !== undefined) {
      if (selected !== node.metadata.name) return "node(s) didn't find available persistent volumes to bind";
      awaited.push(claim);
      continue;
    }
    const free = volumes.candidates(claim).filter((each) => !reserve.some(({ volume }) => volume === each));
    const volume = findVolume(claim, { volumes: free, reaches: (each) => matchesVolumeAffinity(each, node) });
    if (volume !== undefined) {
      const isReserved = volume.spec?.claimRef?.uid === claim.metadata.uid;
      if (isReserved) awaited.push(claim);
      else reserve.push({ claim, volume });
    } else if (!canProvision(claim, node, view)) return "node(s) didn't find available persistent volumes to bind";
    else if (hasCapacity(claim, node, view)) provision.push(claim);
    else return "node(s) did not have enough free storage";
  }
  return { reserve, provision, awaited };
}

function sizeOf({ spec }: PersistentVolumeClaim): ReturnType<typeof quantityOf> {
  return quantityOf(spec?.resources?.requests?.["storage"]);
}

/** Whether the node may use the volume. */
function matchesVolumeAffinity({ spec }: PersistentVolume, node: Node): boolean {
  const terms = spec?.nodeAffinity?.required?.nodeSelectorTerms;
  return terms === undefined || terms.some((term) => nodeMatchesTerm(node, term));
}

function canProvision(claim: PersistentVolumeClaim, node: Node, { volumes }: ClusterView): boolean {
  const storageClass = volumes.storageClass(classOfClaim(claim) ?? "");
  if (storageClass === undefined || storageClass.provisioner === "kubernetes.io/no-provisioner") return false;
  const topologies = storageClass.allowedTopologies ?? [];
  const labels = node.metadata.labels ?? {};
  return (
    topologies.length === 0 ||
    topologies.some((term) =>
      (term.matchLabelExpressions ?? []).every(({ key, values }) => meets(labels, { key, operator: "In", values })),
    )
  );
}

/** Whether the driver reports room for the claim near the node. True for drivers that do not report capacity. */
function hasCapacity(claim: PersistentVolumeClaim, node: Node, { volumes }: ClusterView): boolean {
  const className = classOfClaim(claim) ?? "";
  const driver = volumes.csi?.driver(volumes.storageClass(className)?.provisioner ?? "");
  if (driver?.spec?.storageCapacity !== true) return true;
  return (volumes.csi?.capacities(className) ?? []).some(({ maximumVolumeSize, capacity, nodeTopology }) => {
    const sizeMax = maximumVolumeSize ?? capacity;
    if (sizeMax === undefined || !labelsMatch(nodeTopology, node.metadata.labels ?? {})) return false;
    return compareQuantity(quantityOf(sizeMax), sizeOf(claim)) >= 0;
  });
}
