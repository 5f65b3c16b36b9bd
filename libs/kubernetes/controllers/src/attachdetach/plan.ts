// Plans the VolumeAttachments of one CSI volume, and its entries in the nodes' `status.volumesAttached`.
//
// A volume is never detached under a pod, because both sides go through the Node object:
// 1. The kubelet adds the volume to `volumesInUse`, and mounts it only if that version of the Node lists it as attached.
// 2. This controller removes it from `volumesAttached` only in a version that does not list it as in use, and detaches afterwards.
// A volume for one node gets no second VolumeAttachment until the first is gone, which the attacher delays until it has detached.
import {
  type Action,
  type CsiVolumeId,
  detachRevokesAccess,
  type EventNote,
  fenceOf,
  idlePlan,
  isTerminating,
  keyOf,
  type Node,
  type ObjectView,
  parseCsiVolumeName,
  type PersistentVolume,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  type Sha256Hex,
  type VolumeAttachment,
  volumeAttachmentName,
} from "@keelson/api";
import { forceDetachMs, lostWriteMs, lostWritePauseMs } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { isFinished } from "../shared/pods.ts";
import { earliest } from "../shared/status.ts";

type Context = PlanContext & { readonly sha256: Sha256Hex };

/** The volume's state on one node. */
type Placement = {
  readonly nodeName: string;
  readonly node: Node | undefined;
  /** The pods there that need it. */
  readonly users: readonly User[];
  readonly attachment: VolumeAttachment | undefined;
  /** Whether it is in the node's `volumesAttached`. */
  readonly isListed: boolean;
};
type User = { readonly pod: Pod; readonly volume: PersistentVolume };
type Volume = {
  readonly name: string;
  readonly id: CsiVolumeId;
  readonly isExclusive: boolean;
  /** Whether a node can no longer write to it once it is detached. */
  readonly isRevokedByDetach: boolean;
};

/** Times are monotonic. */
type Memory = {
  /** By node: since when no pod has needed the volume there. */
  readonly unusedSince: ReadonlyMap<string, number>;
  /** Until when a write whose response was lost may still be applied. It may be an attachment, so no other is created. */
  readonly uncertainUntilMs: number;
};

export function planAttachments(view: ObjectView, name: string, context: Context): Plan {
  const id = parseCsiVolumeName(name);
  if (id === undefined) return idlePlan();
  const persistent = view.by(resources.persistentvolumes, "csi", name);
  const isShared = ({ spec }: PersistentVolume): boolean =>
    spec?.accessModes?.some((mode) => mode === "ReadWriteMany" || mode === "ReadOnlyMany") === true;
  const isRevokedByDetach = detachRevokesAccess(view.get(resources.csidrivers, id.driver));
  const volume = { name, id, isExclusive: !persistent.every(isShared), isRevokedByDetach };
  const placements = placementsOf(view, volume, { persistent, sha256: context.sha256 });
  const { failure, hasLostWrite, monoMs, nowMs } = context;
  const before = context.memory as Memory | undefined;
  const unused = placements.filter(({ users }) => users.length === 0);
  const unusedSince = new Map(unused.map(({ nodeName }) => [nodeName, before?.unusedSince.get(nodeName) ?? monoMs]));
  // A plan without writes cannot fail, so its memory is kept.
  if (volume.isExclusive && (hasLostWrite === true || (failure?.code ?? 0) >= 500))
    return {
      ...idlePlan(),
      wakeAtMs: nowMs + lostWritePauseMs,
      memory: { unusedSince, uncertainUntilMs: monoMs + lostWriteMs },
    };
  const uncertainUntilMs = before?.uncertainUntilMs ?? monoMs;
  const isUncertain = monoMs < uncertainUntilMs;
  const plans = placements.map((placement) => {
    const sinceMs = unusedSince.get(placement.nodeName);
    if (sinceMs !== undefined) return planDetach(volume, placement, { ...context, sinceMs });
    const holders = placements.filter((other) => other !== placement && other.attachment !== undefined);
    return planAttach(volume, placement, { holders: volume.isExclusive ? holders : [], sha256: context.sha256 });
  });
  // One node at a time, or two could each see the other without an attachment.
  const next = plans.find(({ steps }) => steps.length > 0 && !(isUncertain && steps[0]?.[0]?.verb === "create"));
  return {
    ...(next ?? idlePlan()),
    events: plans.flatMap(({ events = [] }) => events),
    ...earliest(...plans.map(({ wakeAtMs }) => wakeAtMs), isUncertain ? nowMs + uncertainUntilMs - monoMs : undefined),
    ...(unusedSince.size > 0 || isUncertain ? { memory: { unusedSince, uncertainUntilMs } } : {}),
  };
}

function placementsOf(
  view: ObjectView,
  { name, id }: Volume,
  { persistent, sha256 }: { readonly persistent: readonly PersistentVolume[]; readonly sha256: Sha256Hex },
): readonly Placement[] {
  const needsAttach = view.get(resources.csidrivers, id.driver)?.spec.attachRequired !== false;
  const users = needsAttach ? persistent.flatMap((volume) => usersOf(view, volume)) : [];
  const usersByNode = Map.groupBy(users, ({ pod }) => pod.spec?.nodeName ?? "");
  const listing = new Set(view.by(resources.nodes, "attached", name).map(keyOf));
  const attachments = persistent.flatMap((volume) => view.by(resources.volumeattachments, "volume", keyOf(volume)));
  const nodeNames = new Set([...attachments.map(({ spec }) => spec.nodeName), ...listing, ...usersByNode.keys()]);
  return [...nodeNames].map((nodeName) => ({
    nodeName,
    node: view.get(resources.nodes, nodeName),
    users: usersByNode.get(nodeName) ?? [],
    attachment: view.get(resources.volumeattachments, volumeAttachmentName(id, nodeName, sha256)),
    isListed: listing.has(nodeName),
  }));
}

function usersOf(view: ObjectView, volume: PersistentVolume): readonly User[] {
  const { namespace = "", name = "", uid } = volume.spec?.claimRef ?? {};
  const claim = view.get(resources.persistentvolumeclaims, `${namespace}/${name}`);
  if (claim === undefined || claim.metadata.uid !== uid || claim.spec?.volumeName !== keyOf(volume)) return [];
  return view
    .by(resources.pods, "claim", keyOf(claim))
    .filter((pod) => (pod.spec?.nodeName ?? "") !== "" && !isFinished(pod))
    .map((pod) => ({ pod, volume }));
}

function planAttach(
  volume: Volume,
  { nodeName, node, users, attachment, isListed }: Placement,
  { holders, sha256 }: { readonly holders: readonly Placement[]; readonly sha256: Sha256Hex },
): Plan {
  const [first] = users;
  if (node === undefined || first === undefined) return idlePlan();
  const persistentVolumeName = keyOf(first.volume);
  const tell = (type: EventNote["type"], reason: string, message: (pod: Pod) => string): readonly EventNote[] =>
    users.map(({ pod }) => eventAbout(resources.pods, pod, { type, reason, message: message(pod) }));
  const isAttached = attachment?.status?.attached === true && !isTerminating(attachment);
  if (isListed) {
    const why = `${persistentVolumeName} is no longer attached to ${nodeName}`;
    return isAttached ? idlePlan() : { steps: [[listing(node, volume, false)]], why };
  }
  if (isAttached) {
    const message = `AttachVolume.Attach succeeded for volume "${persistentVolumeName}" `;
    const [event] = tell("Normal", "SuccessfulAttachVolume", () => message);
    const why = `${persistentVolumeName} is attached to ${nodeName}`;
    return { steps: [[{ ...listing(node, volume, true), event }]], why };
  }
  if (attachment !== undefined) {
    const error = attachment.status?.attachError?.message;
    const message = `AttachVolume.Attach failed for volume "${persistentVolumeName}" : ${error}`;
    return { ...idlePlan(), events: error === undefined ? [] : tell("Warning", "FailedAttachVolume", () => message) };
  }
  // A fenced pod runs until its kubelet has killed it, and would get the volume back.
  if (volume.isRevokedByDetach && fenceOf(node)?.phase === "fenced") return idlePlan();
  if (holders.length > 0) {
    const message = (pod: Pod) => `Multi-Attach error for volume "${persistentVolumeName}" ${heldBy(holders, pod)}`;
    return { ...idlePlan(), events: tell("Warning", "FailedAttachVolume", message) };
  }
  const object: VolumeAttachment = {
    apiVersion: "storage.k8s.io/v1",
    kind: "VolumeAttachment",
    metadata: { name: volumeAttachmentName(volume.id, nodeName, sha256) },
    spec: { attacher: volume.id.driver, nodeName, source: { persistentVolumeName } },
  };
  const why = `${keyOf(first.pod)} needs ${persistentVolumeName} on ${nodeName}`;
  return { steps: [[{ verb: "create", type: resources.volumeattachments, object }]], why };
}

/** Pods of other namespaces are not named. */
function heldBy(holders: readonly Placement[], { metadata }: Pod): string {
  const pods = holders.flatMap(({ users }) => users.map(({ pod }) => pod.metadata));
  const names = pods.filter(({ namespace }) => namespace === metadata.namespace).map(({ name }) => name);
  if (names.length > 0) return `Volume is already used by pod(s) ${names.join(", ")}`;
  if (pods.length > 0) return `Volume is already used by ${pods.length} pod(s) in different namespaces`;
  return "Volume is already exclusively attached to one node and can't be attached to another";
}

function planDetach(
  volume: Volume,
  { nodeName, node, attachment, isListed }: Placement,
  { sinceMs, monoMs, nowMs }: PlanContext & { readonly sinceMs: number },
): Plan {
  const steps: Action[][] = [];
  if (node !== undefined && isListed) steps.push([listing(node, volume, false)]);
  if (attachment !== undefined && !isTerminating(attachment))
    steps.push([
      { verb: "delete", type: resources.volumeattachments, key: keyOf(attachment), uid: attachment.metadata.uid },
    ]);
  const why = `no pod on ${nodeName} needs the volume`;
  // The kubelet of a deleted Node may still be running.
  const mayBeMounted = node === undefined || (isListed && node.status?.volumesInUse?.includes(volume.name) === true);
  if (steps.length === 0 || !mayBeMounted) return { steps, why };
  if (node?.spec?.taints?.some(({ key }) => key === "node.kubernetes.io/out-of-service") === true)
    return { steps, why: `${why}, and the node is out of service` };
  if (volume.isRevokedByDetach && fenceOf(node)?.phase === "fenced")
    return { steps, why: `${why}, and the node is fenced` };
  if (node?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True") === true)
    return idlePlan();
  const leftMs = sinceMs + forceDetachMs - monoMs;
  if (leftMs > 0) return { ...idlePlan(), wakeAtMs: nowMs + leftMs };
  return { steps, why: `${why}, and the node is not ready and has not unmounted it in time` };
}

/** Adds the volume to `volumesAttached` or removes it, in exactly this version of the Node. */
function listing(node: Node, { name }: Volume, isAttached: boolean): Action {
  const others = (node.status?.volumesAttached ?? []).filter((entry) => entry.name !== name);
  const volumesAttached = isAttached ? [...others, { name, devicePath: "" }] : others;
  const { uid, resourceVersion } = node.metadata;
  const patch = { metadata: { uid, resourceVersion }, status: { volumesAttached } };
  return { verb: "patch", type: resources.nodes, key: keyOf(node), patchType: "merge", patch, subresource: "status" };
}
