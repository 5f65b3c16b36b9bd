// How pods refer to ResourceClaims, and which taints a device has. The scheduler, the controllers and the kubelet
// share these rules.
import type { Pod } from "../gen/core-v1.ts";
import type { Device, DeviceTaint, DeviceTaintRule, ResourceClaim } from "../gen/resource-v1.ts";
import type { ObjectKey } from "../plan/resource-type.ts";

/** Keeps an allocated claim from being deleted. */
export const claimFinalizer = "resource.kubernetes.io/delete-protection";

/** Is "true" on the claim that the scheduler creates for a pod's extended resources. */
export const extendedClaimAnnotation = "resource.kubernetes.io/extended-resource-claim";

/** Followed by the name of a DeviceClass, it is an extended resource for that class's devices. */
export const deviceClassResourcePrefix = "deviceclass.resource.kubernetes.io/";

export type PodResourceClaimRef = {
  /** The name in the pod's spec; empty for the claim of its extended resources. */
  readonly name: string;
  /** Undefined until the claim has been created from its template. */
  readonly key: ObjectKey | undefined;
  /** The claim is made for the pod, so the pod must own it. */
  readonly isGenerated: boolean;
};

/** The claims that the pod needs. A status entry without a claim means that none is needed. */
export function resourceClaimsOf({ metadata, spec, status }: Pod): readonly PodResourceClaimRef[] {
  const listed = (spec?.resourceClaims ?? []).flatMap(({ name, resourceClaimName }) => {
    const generated = status?.resourceClaimStatuses?.find((entry) => entry.name === name);
    const claimName = resourceClaimName ?? generated?.resourceClaimName;
    if (claimName === undefined && generated !== undefined) return [];
    const key = claimName === undefined ? undefined : `${metadata.namespace ?? ""}/${claimName}`;
    return [{ name, key, isGenerated: resourceClaimName === undefined }];
  });
  const extended = status?.extendedResourceClaimStatus?.resourceClaimName;
  if (extended === undefined) return listed;
  return [...listed, { name: "", key: `${metadata.namespace ?? ""}/${extended}`, isGenerated: true }];
}

/** Whether the pod lists a claim, or has been given one for its extended resources. */
export function hasResourceClaims({ spec, status }: Pod): boolean {
  return spec?.resourceClaims !== undefined || status?.extendedResourceClaimStatus !== undefined;
}

/** Whether the claim says that it stands for the extended resources of the pod that owns it. */
export function isExtendedResourceClaim({ metadata }: Pick<ResourceClaim, "metadata">): boolean {
  return metadata.annotations?.[extendedClaimAnnotation] === "true";
}

export function isReservedFor({ status }: ResourceClaim, podUid: string | undefined): boolean {
  return status?.reservedFor?.some(({ uid }) => uid === podUid) === true;
}

/** `driver/pool`, which identifies a pool of devices. */
export function poolKey(driver: string, pool: string): string {
  return `${driver}/${pool}`;
}

/** The taints that the driver published for a device, and those of the rules that select it. */
export function deviceTaints(
  { driver, pool, device }: { readonly driver: string; readonly pool: string; readonly device: Device },
  rules: readonly DeviceTaintRule[],
): readonly DeviceTaint[] {
  const selecting = rules.filter(
    ({ spec: { deviceSelector: selector } }) =>
      selector !== undefined &&
      (selector.driver ?? driver) === driver &&
      (selector.pool ?? pool) === pool &&
      (selector.device ?? device.name) === device.name,
  );
  return [...(device.taints ?? []), ...selecting.map(({ spec }) => spec.taint)];
}
