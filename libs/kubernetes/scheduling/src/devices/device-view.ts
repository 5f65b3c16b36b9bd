// The scheduler's view of dynamic resource allocation.
import type {
  Device,
  DeviceClass,
  DeviceRequestAllocationResult,
  DeviceTaintRule,
  ObjectKey,
  ResourceResourceClaim as ResourceClaim,
  ResourceSlice,
} from "@keelson/api";

export interface DeviceView {
  /** Includes an allocation that is still being written. */
  claim(key: ObjectKey): ResourceClaim | undefined;
  deviceClass(name: string): DeviceClass | undefined;
  /** The class whose devices satisfy the extended resource. Without this method, no class does. */
  classOfResource?(resource: string): DeviceClass | undefined;
  /** The claim that an earlier attempt created for the extended resources of this pod. */
  extendedClaimOf?(pod: { readonly namespace: string; readonly uid: string }): ResourceClaim | undefined;
  /** The slices with this `nodeName`; for "", those without one. */
  slicesOfNode(name: string): readonly ResourceSlice[];
  /** By `poolKey`. */
  slicesOfPool(pool: string): readonly ResourceSlice[];
  /** The pool's allocated devices, including allocations that are still being written. */
  allocated(pool: string): readonly DeviceRequestAllocationResult[];
  taintRules(): readonly DeviceTaintRule[];
  /** Whether the CEL expression selects the device, or why it cannot be evaluated. */
  selects(expression: string, driver: string, device: Device): boolean | { readonly problem: string };
}
