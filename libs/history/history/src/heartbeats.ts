// The archive keeps few renewals of a Lease. At a thinned revision, one that it kept stands for the true one:
// the Lease is right in every field but the time of its renewal.
import { isResource, type ResourceRef } from "@keelson/findings/object-ref";
import type { IndexView } from "./revision-index.ts";

export const renewTimePath = ["spec", "renewTime"] as const;

export function isLease(ref: ResourceRef): boolean {
  return isResource(ref, "leases.coordination.k8s.io");
}

/** True if the object's `renewTime` at this revision may not be the one in the history. */
export function mayLackRenewals({ thinned }: Pick<IndexView, "thinned">, ref: ResourceRef, revision: number): boolean {
  return revision <= thinned && isLease(ref);
}
