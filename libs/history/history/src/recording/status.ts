// What a recording of another cluster says about itself: which objects it has, and when it did not see their changes.
import { type ObjectRef, type ResourceRef, resourceName } from "@keelson/findings/object-ref";

/** Tells one cluster from another. A field is absent if it may not be read. */
export type ClusterIdentity = {
  readonly server: string;
  /** SHA-256 of the server's CA. */
  readonly ca?: string | undefined;
  /** Of the namespace kube-system. */
  readonly uid?: string | undefined;
  /** The recorded namespace, or else that of the context. */
  readonly namespace?: { readonly name: string; readonly uid: string } | undefined;
};

export type RecordedResource = ResourceRef & {
  readonly version: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly singular: string;
  readonly shortNames: readonly string[];
  /** Set if only this namespace is recorded. */
  readonly namespace?: string | undefined;
};

export type Gap = {
  readonly fromMs: number;
  /** Absent while it lasts. */
  readonly untilMs?: number | undefined;
  readonly reason: string;
  /** Only the differences between its ends are known. Otherwise every change arrived afterwards, without its time. */
  readonly isLossy: boolean;
  /** As in `deployments.apps`. Empty for all. */
  readonly resources: readonly string[];
};

export type RecordingStatus = {
  readonly cluster: ClusterIdentity;
  readonly context: string | undefined;
  /** Set if the user asked for one namespace. */
  readonly namespace: string | undefined;
  /** The end of the first list of everything, where the history begins. */
  readonly start: { readonly revision: number; readonly atMs: number } | undefined;
  /** Also those that the cluster no longer serves. */
  readonly resources: readonly RecordedResource[];
  /** A resource, or a group version whose resources are unknown, and why it is not recorded. */
  readonly unrecorded: readonly { readonly name: string; readonly reason: string }[];
  /** Oldest first. */
  readonly gaps: readonly Gap[];
};

/**
 * Whether the absence of an object from the recording means that the cluster did not have it. An empty namespace asks
 * about all namespaces, and the resource `*` about everything.
 */
export function isRecorded(status: RecordingStatus, ref: Omit<ObjectRef, "name">): boolean {
  const { resources, unrecorded } = status;
  if (ref.resource === "*") return unrecorded.length === 0 && resources.every((one) => one.namespace === undefined);
  const name = resourceName(ref);
  if (unrecorded.some((one) => one.name === name)) return false;
  const own = resources.find(({ group, resource }) => group === ref.group && resource === ref.resource);
  if (own === undefined) return !unrecorded.some((one) => one.name.startsWith(`${ref.group}/`));
  return own.namespace === undefined || own.namespace === ref.namespace;
}

const resourcesShownMax = 3;

/** As in `12:00:05 to 12:03:10 UTC: the cluster did not answer. …`. */
export function describeGap({ fromMs, untilMs, reason, isLossy, resources }: Gap): string {
  const [from = "", until] = [fromMs, untilMs].map((ms) =>
    ms === undefined ? ms : new Date(ms).toISOString().slice(0, 19).replace("T", " "),
  );
  const end = until?.slice(0, 10) === from.slice(0, 10) ? until.slice(11) : until;
  const more = resources.length > resourcesShownMax ? ` and ${resources.length - resourcesShownMax} more` : "";
  const of = resources.length === 0 ? "" : ` (${resources.slice(0, resourcesShownMax).join(", ")}${more})`;
  if (end === undefined) return `since ${from} UTC${of}: ${reason}. Later changes are not known`;
  const effect = isLossy
    ? "Only the differences are known, without authors or order"
    : "Its changes were recorded afterwards, with the time of their arrival";
  return `from ${from} to ${end} UTC${of}: ${reason}. ${effect}`;
}
