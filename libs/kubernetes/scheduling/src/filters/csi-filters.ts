// NodeVolumeLimits keeps a node within the number of volumes that each CSI driver can attach to it. VolumeZone keeps a
// pod in the zones and regions that its volumes are labelled with.
import { classOfClaim, type ObjectKey, type PersistentVolume } from "@keelson/api";
import type { NodeView } from "../cluster/node-state.ts";
import type { CsiView, VolumeView } from "../cluster/volume-view.ts";
import { reject, type FilterPlugin } from "../framework.ts";

const limits = "NodeVolumeLimits";
const tooMany = reject(limits, "node(s) exceed max volume count", true);

/** `id` identifies the volume among those of its driver. */
type CsiVolume = { readonly driver: string; readonly id: string };

export const nodeVolumeLimits: FilterPlugin = {
  name: limits,
  helpedBy: ["node-added", "pod-removed", "volume-changed"],
  ofCluster: (pod, view) => {
    if (pod.claims.length === 0) return undefined;
    const { volumes } = view;
    const { csi } = volumes;
    const wanted = pod.claims.flatMap(({ key }) => volumeOfClaim(key, volumes) ?? []);
    if (csi === undefined || wanted.length === 0) return undefined;
    const byDriver = Map.groupBy(wanted, ({ driver }) => driver);
    return (slot) => {
      const node = view.at(slot);
      if (node === undefined) return undefined;
      for (const [driver, own] of byDriver) {
        const installed = csi.node(node.name)?.spec?.drivers?.find(({ name }) => name === driver);
        if (installed === undefined && csi.driver(driver)?.spec?.preventPodSchedulingIfMissing === true)
          return reject(limits, `${driver} CSI driver is not installed on the node`, false);
        const countMax = installed?.allocatable?.count;
        if (countMax === undefined) continue;
        const present = volumesOn(node, driver, { volumes, csi });
        const added = new Set(own.map(({ id }) => id).filter((id) => !present.has(id)));
        if (added.size > 0 && present.size + added.size > countMax) return tooMany;
      }
      return undefined;
    };
  },
};

/** The driver's volumes that the node's pods use, and those that are still attached after their pods have gone. */
function volumesOn(
  node: NodeView,
  driver: string,
  { volumes, csi }: { readonly volumes: VolumeView; readonly csi: CsiView },
): ReadonlySet<string> {
  const ids = new Set<string>();
  const add = (volume: CsiVolume | undefined): unknown => volume?.driver === driver && ids.add(volume.id);
  for (const { claims } of node.pods.values()) for (const { key } of claims) add(volumeOfClaim(key, volumes));
  for (const { spec } of csi.attachments(node.name))
    add(csiVolume(volumes.volume(spec.source?.persistentVolumeName ?? "")));
  return ids;
}

/** A claim without a volume counts as one future volume of its class's provisioner. */
function volumeOfClaim(key: ObjectKey, volumes: VolumeView): CsiVolume | undefined {
  const claim = volumes.claim(key);
  if (claim === undefined) return undefined;
  const volume = volumes.volume(claim.spec?.volumeName ?? "");
  if (volume !== undefined) return csiVolume(volume);
  const driver = volumes.storageClass(classOfClaim(claim) ?? "")?.provisioner;
  return driver === undefined ? undefined : { driver, id: `claim ${key}` };
}

function csiVolume(volume: PersistentVolume | undefined): CsiVolume | undefined {
  const source = volume?.spec?.csi;
  return source === undefined ? undefined : { driver: source.driver, id: `handle ${source.volumeHandle}` };
}

const otherZone = reject("VolumeZone", "node(s) had no available volume zone", false);
const stablePrefix = "topology.kubernetes.io/";
const betaPrefix = "failure-domain.beta.kubernetes.io/";
const zoneLabels = [stablePrefix, betaPrefix].flatMap((prefix) => [`${prefix}zone`, `${prefix}region`]);

export const volumeZone: FilterPlugin = {
  name: "VolumeZone",
  helpedBy: ["node-added", "node-changed", "volume-changed"],
  ofCluster: (pod, view) => {
    if (pod.claims.length === 0) return undefined;
    const { volumes } = view;
    const rules = pod.claims.flatMap(({ key }) => {
      const labels = volumes.volume(volumes.claim(key)?.spec?.volumeName ?? "")?.metadata?.labels ?? {};
      // A volume in several zones has them in one label, joined by two underscores.
      return zoneLabels.flatMap((label) => (label in labels ? { label, values: labels[label]?.split("__") } : []));
    });
    if (rules.length === 0) return undefined;
    return (slot) => {
      const labels = view.at(slot)?.labels ?? {};
      // In a cluster with one zone, nodes may have no such labels.
      if (zoneLabels.every((label) => labels[label] === undefined)) return undefined;
      const isIn = ({ label, values }: (typeof rules)[number]): boolean =>
        values?.includes(labels[label] ?? labels[label.replace(betaPrefix, stablePrefix)] ?? "") === true;
      return rules.every(isIn) ? undefined : otherZone;
    };
  },
};
