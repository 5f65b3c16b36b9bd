// What a change does to the data in persistent volumes.
import {
  isTerminating,
  type Node,
  nodeMatchesTerm,
  type PersistentVolume,
  type PersistentVolumeClaim,
  resources,
  stringAt,
} from "@keelson/api";
import { refOf } from "../names.ts";
import type { VolumeLoss } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";

const { persistentvolumeclaims: claims, persistentvolumes: volumes, nodes } = resources;

export function volumeLosses(simulation: Simulation): readonly VolumeLoss[] {
  const { before, after, replayed } = simulation;
  const written = new Map(
    replayed.flatMap(({ write: { type, name, wanted }, result }) =>
      type.kind === volumes.kind && wanted && result !== "rejected" ? [[name, wanted] as const] : [],
    ),
  );
  // The volume itself may be gone by now.
  const policyOf = (name: string): string =>
    stringAt(written.get(name) ?? before.state.of(volumes).get(name), "spec", "persistentVolumeReclaimPolicy");
  const isCutOff = cutOffTest(simulation);
  const ofClaims = [...before.state.of(claims)].flatMap(([key, claim]): VolumeLoss[] => {
    const volume = claim.spec?.volumeName ?? "";
    const fate =
      fateOf(claim, after.state.of(claims).get(key), policyOf(volume)) ??
      (isCutOff(before.state.of(volumes).get(volume)) ? "unreachable" : undefined);
    if (volume === "" || fate === undefined) return [];
    return [
      { object: refOf(claims, claim), fate, volume, capacity: claim.status?.capacity?.["storage"] ?? "", runs: 1 },
    ];
  });
  // A volume that was retained is reclaimed as soon as its policy says so.
  const released = [...before.state.of(volumes)].flatMap(([volume, object]): VolumeLoss[] => {
    const { persistentVolumeReclaimPolicy: policy, capacity } = object.spec ?? {};
    if (object.status?.phase !== "Released" || policy !== "Retain" || policyOf(volume) === "Retain") return [];
    return [
      { object: refOf(volumes, object), fate: "destroyed", volume, capacity: capacity?.["storage"] ?? "", runs: 1 },
    ];
  });
  return [...ofClaims, ...released];
}

/** Undefined if the claim stays. */
function fateOf(
  claim: PersistentVolumeClaim,
  later: PersistentVolumeClaim | undefined,
  policy: string,
): VolumeLoss["fate"] | undefined {
  const isGone = later?.metadata.uid !== claim.metadata.uid;
  if (!isGone && isTerminating(later) === isTerminating(claim)) return undefined;
  if (policy === "") return "unknown";
  if (policy === "Retain") return "retained";
  return isGone ? "destroyed" : "destroyed-when-unused";
}

/** Whether all nodes on which a volume could be used are lost or deleted. */
function cutOffTest({ scenario, before, after }: Simulation): (volume: PersistentVolume | undefined) => boolean {
  const { lost = [], left = [] } = Object.groupBy(before.state.of(nodes).values(), ({ metadata: { name = "" } }) =>
    scenario.lostNodes.has(name) || !after.state.of(nodes).has(name) ? "lost" : "left",
  );
  return (volume) => {
    const terms = volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
    const fits = (node: Node): boolean => terms.some((term) => nodeMatchesTerm(node, term));
    return lost.some(fits) && !left.some(fits);
  };
}
