// The Lease that leaders are elected on.
import { type ObjectLike, resourceType } from "@keelson/api";

export type LeaseSpec = {
  readonly holderIdentity?: string | undefined;
  readonly leaseDurationSeconds?: number | undefined;
  readonly acquireTime?: string | undefined;
  readonly renewTime?: string | undefined;
  readonly leaseTransitions?: number | undefined;
};

export type Lease = ObjectLike & { readonly spec?: LeaseSpec | undefined };

export const leases = resourceType<Lease>("coordination.k8s.io", "v1", "leases", "Lease", true);
