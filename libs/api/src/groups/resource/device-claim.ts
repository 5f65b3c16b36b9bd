// Rules that ResourceClaims and their templates share.
import type { DeviceClaim } from "../../gen/resource-v1.ts";
import type { Draft } from "../../object/json.ts";

/** A request defaults to one device. */
export function defaultRequests(devices: Draft<DeviceClaim> | undefined): void {
  for (const { exactly, firstAvailable } of devices?.requests ?? [])
    for (const request of [...(exactly === undefined ? [] : [exactly]), ...(firstAvailable ?? [])]) {
      request.allocationMode ||= "ExactCount";
      if (request.allocationMode === "ExactCount") request.count ||= 1;
    }
}
