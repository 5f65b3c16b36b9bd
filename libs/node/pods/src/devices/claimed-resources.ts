// Extended resources that the scheduler has provided with a ResourceClaim, instead of a device plug-in.
import type { Pod } from "@keelson/api";

/** Whether the pod's claim provides this extended resource. */
export function isClaimedResource({ status }: Pod, name: string): boolean {
  return (
    status?.extendedResourceClaimStatus?.requestMappings.some(({ resourceName }) => resourceName === name) === true
  );
}
