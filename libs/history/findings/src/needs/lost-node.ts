// What to do about a pod whose node is lost. That depends on where its data are, on what replaces it, and on what was done already.
import {
  asksForFence,
  conditionOf,
  controllerReference,
  fenceOf,
  type JsonObject,
  type Node,
  objectsAt,
  type Pod,
  stringsAt,
  textAt,
  untolerated,
} from "@keelson/api";
import { shellWord } from "@keelson/base";
import { builtinRef, type Found, isResource } from "../cluster/object-ref.ts";
import { referencesOf } from "../cluster/references.ts";
import type { Context, Problem } from "../rule.ts";

const outOfService = { key: "node.kubernetes.io/out-of-service", value: "nodeshutdown", effect: "NoExecute" } as const;

/** The one node on which a PersistentVolume can be used. Empty if there are several, as for a zone's disk. */
export function hostOfVolume(volume: JsonObject): string {
  const hosts = objectsAt(volume, "spec", "nodeAffinity", "required", "nodeSelectorTerms").map((term) =>
    [...objectsAt(term, "matchExpressions"), ...objectsAt(term, "matchFields")]
      .filter((one) => ["kubernetes.io/hostname", "metadata.name"].includes(textAt(one, "key")))
      .filter((one) => textAt(one, "operator") === "In")
      .flatMap((one) => stringsAt(one, "values")),
  );
  const [host = "", ...others] = new Set(hosts.flat());
  return others.length === 0 && hosts.every((some) => some.length > 0) ? host : "";
}

/** Advice for a pod that is on a lost node, or that waits for one because its volume is there. Undefined if it needs none. */
export function lostNodeAdvice(context: Context, pod: Found): string | undefined {
  const { cluster } = context;
  const claims = referencesOf(pod.object).flatMap(({ ref }) => (isResource(ref, "persistentvolumeclaims") ? ref : []));
  const volumes = claims.map((claim) => {
    const name = textAt(cluster.get(claim)?.object, "spec", "volumeName");
    return { claim: claim.name, volume: cluster.get(builtinRef("persistentvolumes", "", name))?.object };
  });
  const [local] = volumes.flatMap(({ claim, volume }) => {
    const host = volume === undefined ? "" : hostOfVolume(volume);
    return host !== "" && isGone(context, host) ? { claim, host } : [];
  });
  if (local !== undefined) return localVolumeAdvice(context, pod, local);
  const name = textAt(pod.object, "spec", "nodeName");
  const node = cluster.get(builtinRef("nodes", "", name));
  const owner = textAt(controllerReference(pod.object), "kind");
  // An unread volume may be local too. Nothing replaces a bare pod, and a DaemonSet's belongs to its node.
  if (node === undefined || !isSilent(node) || owner === "" || owner === "DaemonSet") return undefined;
  if (volumes.some(({ volume }) => volume === undefined)) return undefined;
  const isShared = (volume: JsonObject | undefined): boolean =>
    stringsAt(volume, "spec", "accessModes").some((mode) => mode.endsWith("Many"));
  if (owner !== "StatefulSet" && volumes.every(({ volume }) => isShared(volume))) return undefined;
  return releaseAdvice(pod, node);
}

function localVolumeAdvice(
  { cluster }: Context,
  { ref }: Found,
  { claim, host }: { readonly claim: string; readonly host: string },
): string {
  const node = cluster.get(builtinRef("nodes", "", host));
  const comeBack =
    node === undefined
      ? `If that disk can still be read, join a machine named ${host} with it.`
      : `Bring the machine back${isOutOfService(node) ? `, and then remove its taint with "${untaintCommand(host)}"` : ""}.`;
  const removal = node === undefined ? "" : `delete the Node ${host}, `;
  return (
    `The data of the claim ${claim} are on the disk of ${host}, so ${ref.name} can run nowhere else, and neither a taint nor a fence helps. ` +
    `${comeBack} Only if the disk is lost for good, ${removal}delete the claim and the pod, and restore the data from a backup: ` +
    `"kubectl delete -n ${shellWord(ref.namespace)} pvc/${shellWord(claim)} pod/${shellWord(ref.name)}".`
  );
}

/** How to have a pod replaced that may still be running. */
function releaseAdvice({ ref, object }: Found, node: Found): string | undefined {
  const danger = "If it still runs, two pods may write to one volume.";
  if (untolerated([outOfService], (object as Pod).spec?.tolerations ?? [], ["NoExecute"]) === undefined)
    return (
      `${ref.name} tolerates every taint. Only if the machine is powered off, have it replaced with ` +
      `"kubectl delete -n ${shellWord(ref.namespace)} pod/${shellWord(ref.name)} --force". ${danger}`
    );
  if (isOutOfService(node))
    return `${node.ref.name} is already marked out of service, so its pods are being freed. When it is back, run "${untaintCommand(node.ref.name)}".`;
  // The cluster is about to replace it.
  if (fenceOf(node.object as Node) !== undefined && asksForFence(object as Pod)) return undefined;
  return (
    "Only if the machine is powered off, free its pods and volumes with " +
    `"kubectl taint node ${shellWord(node.ref.name)} ${outOfService.key}=${outOfService.value}:NoExecute". ` +
    `${danger} Remove the taint when the node is back.`
  );
}

/** The problem of a ready node that still has the taint which `lostNodeAdvice` has advised. */
export function leftoverTaint(node: Found): readonly Problem[] {
  if (!isOutOfService(node)) return [];
  const { ref } = node;
  return [
    {
      ref,
      reason: "OutOfService",
      summary: "is back, but is still marked out of service, so no pod can run on it",
      severity: "failing",
      field: { ref, path: "spec.taints", value: outOfService.key },
      advice: `Remove the taint with "${untaintCommand(ref.name)}".`,
    },
  ];
}

function untaintCommand(name: string): string {
  return `kubectl taint node ${shellWord(name)} ${outOfService.key}-`;
}

function isGone({ cluster }: Context, name: string): boolean {
  const ref = builtinRef("nodes", "", name);
  const node = cluster.get(ref);
  return node === undefined ? cluster.isMissing(ref) : isSilent(node);
}

function isSilent({ object }: Found): boolean {
  return textAt(conditionOf(object, "Ready"), "status") === "Unknown";
}

function isOutOfService({ object }: Found): boolean {
  return ((object as Node).spec?.taints ?? []).some(({ key }) => key === outOfService.key);
}
