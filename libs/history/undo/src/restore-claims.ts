// Brings deleted claims back, each with its data if that still exists. A volume is bound to the UID of the restored
// claim, after that has been created, so that no other claim of the same name can take it.
import {
  hasKeptData,
  isTerminating,
  type JsonObject,
  keepsDeletedData,
  listAt,
  localPath,
  type Node,
  type PersistentVolume,
  restoredVolume,
  textAt,
} from "@keelson/api";
import {
  builtinRef,
  displayName,
  type Found,
  keyOfRef,
  type ObjectRef,
  type Reader,
  relatedObjectsMax,
  uidOf,
  withField,
  withoutFields,
} from "@keelson/history";
import { lastVersionOf } from "./deletion.ts";
import type { Planner } from "./planner.ts";
import { isReclaimable, isRetained, retainedFor, suspendedPolicyOf } from "./reclaim-policy.ts";

const protection = "kubernetes.io/pvc-protection";

export async function restoreClaims(planner: Planner): Promise<void> {
  for (const claim of planner.claims.values()) {
    const current = await planner.reader.get(claim.ref);
    if (current === undefined) await restoreDeleted(planner, claim);
    else if (uidOf(current) === uidOf(claim.object)) await rescue(planner, claim, current);
    else if (isTerminating(current))
      planner.conflict(claim.ref, "is still being deleted: try again when it is gone", { isForceable: false });
    else await adoptSuccessor(planner, claim, current);
  }
}

/** A claim that exists again gets the former volume if it asks for that, as one does that an interrupted undo has created. */
async function adoptSuccessor(planner: Planner, claim: Found, current: JsonObject): Promise<void> {
  const ref = volumeOf(claim.object);
  planner.takenNames.set(keyOfRef(claim.ref), { ref: claim.ref, former: claim.object, current, isNamed: false });
  planner.successors.set(uidOf(claim.object), uidOf(current));
  if (ref.name !== "" && ref.name !== volumeOf(current).name) {
    const hint =
      "to get that back if it was kept, delete the new claim and undo again. That deletes the data of the new claim";
    return planner.note(claim.ref, "exists-again", `exists again without its volume, and is left as it is; ${hint}`);
  }
  const volume = await planner.reader.get(ref);
  const isBound =
    textAt(volume, "spec", "claimRef", "uid") === uidOf(current) ||
    (volume === undefined && textAt(current, "status", "phase") === "Bound");
  const isComplete = ref.name === "" || (isBound && suspendedPolicyOf(volume ?? {}, uidOf(claim.object)) === undefined);
  if (isComplete) return planner.note(claim.ref, "already-back", "exists again, with the same volume");
  if ((await restoreVolume(planner, ref, claim)) !== undefined)
    planner.note(
      claim.ref,
      "exists-again",
      `exists again, but cannot get ${displayName(ref)}: delete it and undo again`,
    );
}

export function volumeOf(claim: JsonObject): ObjectRef {
  return builtinRef("persistentvolumes", "", textAt(claim, "spec", "volumeName"));
}

export function isKeptByNode(volume: JsonObject | undefined): boolean {
  return volume !== undefined && keepsDeletedData(volume as PersistentVolume);
}

async function restoreDeleted(planner: Planner, claim: Found): Promise<void> {
  const ref = volumeOf(claim.object);
  const problem = ref.name === "" ? undefined : await restoreVolume(planner, ref, claim);
  if (problem === undefined) return planner.create(claim.ref, claim.object);
  const source =
    textAt(claim.object, "spec", "dataSource", "name") || textAt(claim.object, "spec", "dataSourceRef", "name");
  const outcome = `the claim comes back with a new${source === "" ? ", empty volume" : ` volume, made from what ${source} holds now`}`;
  if (problem === "gone") planner.note(claim.ref, "data-gone", `the data of its volume is gone: ${outcome}`);
  else planner.conflict(claim.ref, `${obstacles[problem]}. If you force it, ${outcome}`, { isForceable: true });
  await planner.create(claim.ref, withField(claim.object, ["spec", "volumeName"], undefined));
}

const obstacles = {
  unreadable: "you may not read its volume or node, but an administrator's undo may bring its data back",
  leaving: "its node is putting the data of its volume aside: try again when the volume is gone",
} as const;

/** Plans the steps that give the claim its volume back, or says why there are none. */
async function restoreVolume(
  planner: Planner,
  ref: ObjectRef,
  claim: Found,
): Promise<"gone" | keyof typeof obstacles | undefined> {
  const { reader } = planner;
  if (!(await reader.mayGet(ref))) return "unreadable";
  const claimUid = uidOf(claim.object);
  const why = whyNeeded(claim.ref);
  const volume = await reader.get(ref);
  if (volume !== undefined) {
    if (!isTerminating(volume) && textAt(volume, "spec", "claimRef", "name") === "") return undefined;
    if (!isReservedFor(volume, claim.ref)) return "gone";
    if (isTerminating(volume)) return isRetained(volume) || isKeptByNode(volume) ? "leaving" : "gone";
    if (isKeptByNode(volume) && !isRetained(volume)) return "leaving";
    const exposed = await lastReclaimable(reader, ref, claim);
    if (exposed !== undefined) {
      const doubt = `was Released with the reclaim policy Delete in revision ${exposed}, so its provisioner may have deleted the data`;
      planner.note(ref, "outside-state", `${doubt}. If it has, delete the claim and undo again`);
    }
    rebind(planner, { ref, object: retain(planner, { ref, object: volume }, claim) }, claim);
    return undefined;
  }
  const last = await lastVersionOf(reader, ref);
  if (last === undefined || !isReservedFor(last, claim.ref)) return "gone";
  // The command may have deleted the volume too. It comes back here, bound to the restored claim, or not at all.
  planner.cancel(ref);
  const cameTooLate =
    suspendedPolicyOf(last, claimUid) !== undefined && (await lastReclaimable(reader, ref, claim)) !== undefined;
  if (cameTooLate) return "gone";
  if (isRetained(last)) await planner.create(ref, unbound(last), { claimUid, why });
  else if (!isKeptByNode(last)) return "gone";
  else {
    const nodeRef = builtinRef("nodes", "", textAt(last, "metadata", "labels", localPath.nodeLabel));
    const node = await reader.get(nodeRef);
    if (!hasKeptData(last as PersistentVolume, node as Node | undefined))
      return node !== undefined || (await reader.mayGet(nodeRef)) ? "gone" : "unreadable";
    await planner.create(ref, unbound(restoredVolume(last as PersistentVolume, "") as JsonObject), { claimUid, why });
  }
  return undefined;
}

/**
 * A claim that is in use stays Terminating, and its volume is reclaimed as soon as its pods stop. A deletion cannot be
 * cancelled, so the volume is retained while the claim is removed and created again. The pods keep running.
 */
async function rescue(planner: Planner, claim: Found, current: JsonObject): Promise<void> {
  if (!isTerminating(current)) return;
  const ref = volumeOf(current);
  const volume = await planner.reader.get(ref);
  if (volume === undefined || isTerminating(volume)) {
    const message =
      ref.name === "" || (volume === undefined && (await planner.reader.mayGet(ref)))
        ? "is still being deleted: try again when it is gone"
        : volume === undefined
          ? "is being deleted, and you may not read its volume. Keep its pods running, and ask an administrator for this undo"
          : `is being deleted, as is ${displayName(ref)}. Keep its pods running until you have set that to Retain`;
    return planner.conflict(claim.ref, message, { isForceable: false });
  }
  const retained = retain(planner, { ref, object: volume }, claim);
  const namespace = await planner.reader.get(builtinRef("namespaces", "", claim.ref.namespace));
  const finalizers = listAt(current, "metadata", "finalizers");
  if (isTerminating(namespace) || finalizers.some((one) => one !== protection && one !== "foregroundDeletion")) {
    const message = `is still being deleted. Its data is saved by retaining ${displayName(ref)}: undo again when it is gone`;
    return planner.note(claim.ref, "run-again", message);
  }
  planner.change(
    claim.ref,
    { from: current, to: withField(current, ["metadata", "finalizers"], undefined) },
    { isEarly: true, why: "its deletion cannot be cancelled, so it is completed while the volume is retained" },
  );
  await planner.create(claim.ref, withField(claim.object, ["spec", "volumeName"], ref.name));
  rebind(planner, { ref, object: retained }, claim);
}

/** Sets the volume's reclaim policy to Retain before all other steps, and returns it as it is then. */
export function retain(planner: Planner, { ref, object }: Found, claim: Found): JsonObject {
  const retained = retainedFor(object, uidOf(claim.object));
  if (!isRetained(object))
    planner.change(ref, { from: object, to: retained }, { isEarly: true, why: whyNeeded(claim.ref) });
  return retained;
}

/** Binds a retained volume to the restored claim. A client that does not know `reclaimPolicy` leaves it retained. */
function rebind(planner: Planner, { ref, object }: Found, claim: Found): void {
  const claimUid = uidOf(claim.object);
  const reclaimPolicy = suspendedPolicyOf(object, claimUid);
  const afterwards =
    reclaimPolicy === undefined ? "" : `. Once bound, it gets the reclaim policy ${reclaimPolicy} back`;
  planner.change(
    ref,
    { from: object, to: unbound(object) },
    { claimUid, why: whyNeeded(claim.ref) + afterwards, ...(reclaimPolicy !== undefined && { reclaimPolicy }) },
  );
}

/** Returns the last revision in which a provisioner could delete the data of the claim's volume, if there was one. */
async function lastReclaimable(reader: Reader, volume: ObjectRef, claim: Found): Promise<number | undefined> {
  const since = Number(textAt(claim.object, "metadata", "resourceVersion"));
  const rows = reader.changesOf(keyOfRef(volume)).filter(({ revision }) => revision > since);
  const changes = await reader.load([...rows.take(relatedObjectsMax)]);
  return changes.find(({ after }) => isReclaimable(after))?.row.revision;
}

function whyNeeded(claim: ObjectRef): string {
  return `it holds the data of ${displayName(claim)}`;
}

function isReservedFor(volume: JsonObject, { namespace, name }: ObjectRef): boolean {
  return (
    textAt(volume, "spec", "claimRef", "namespace") === namespace && textAt(volume, "spec", "claimRef", "name") === name
  );
}

function unbound(volume: JsonObject): JsonObject {
  return withoutFields(volume, [
    ["spec", "claimRef", "uid"],
    ["spec", "claimRef", "resourceVersion"],
  ]);
}
