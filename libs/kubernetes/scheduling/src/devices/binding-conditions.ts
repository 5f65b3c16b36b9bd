// Devices with binding conditions are prepared after their allocation and before the pod is bound. Their driver reports
// its progress in the claim's `status.devices`.
import { type DeviceRequestAllocationResult, parseTime, poolKey, type ResourceResourceClaim } from "@keelson/api";

export type DeviceReadiness =
  | { readonly status: "success" }
  /** `untilMs` is the wall-clock time of the timeout. */
  | { readonly status: "pending"; readonly untilMs: number }
  | { readonly status: "failure" | "timeout"; readonly message: string };

/** Whether the allocated devices of a claim are ready. The timeout counts from the allocation. */
export function deviceReadiness(
  { status }: Pick<ResourceResourceClaim, "status">,
  nowMs: number,
  timeoutMs: number,
): DeviceReadiness {
  let awaited: string | undefined;
  for (const result of status?.allocation?.devices?.results ?? []) {
    const reported = status?.devices?.find((one) => idOf(one) === idOf(result) && one.shareID === result.shareID);
    const isTrue = (type: string): boolean =>
      reported?.conditions?.some((condition) => condition.type === type && condition.status === "True") === true;
    const failure = result.bindingFailureConditions?.find(isTrue);
    if (failure !== undefined)
      return { status: "failure", message: `device binding failed: ${idOf(result)} has the condition ${failure}` };
    const missing = result.bindingConditions?.find((type) => !isTrue(type));
    if (missing !== undefined) awaited ??= `${idOf(result)} lacks the condition ${missing}`;
  }
  if (awaited === undefined) return { status: "success" };
  const untilMs = (parseTime(status?.allocation?.allocationTimestamp) ?? nowMs) + timeoutMs;
  if (nowMs < untilMs) return { status: "pending", untilMs };
  return { status: "timeout", message: `device binding timeout: ${awaited}` };
}

function idOf({ driver, pool, device }: Pick<DeviceRequestAllocationResult, "driver" | "pool" | "device">): string {
  return `${poolKey(driver, pool)}/${device}`;
}
