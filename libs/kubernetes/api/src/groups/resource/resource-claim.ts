// The strategy of ResourceClaim.
import type { ResourceClaim } from "../../gen/resource-v1.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { defaultRequests, validateDeviceClaim } from "./device-claim.ts";
import { validateClaimStatus, withoutDeallocatedDevices } from "./resource-claim-status.ts";

const resourceClaimPrinter = printer<ResourceClaim>(["Name", "State", "Age"], (claim, nowMs) => {
  const { allocation, reservedFor = [] } = claim.status ?? {};
  const isDeleted = claim.metadata.deletionTimestamp !== undefined;
  const states = [
    ...(isDeleted ? ["deleted"] : []),
    ...(allocation !== undefined ? ["allocated"] : isDeleted ? [] : ["pending"]),
    ...(allocation !== undefined && reservedFor.length > 0 ? ["reserved"] : []),
  ];
  return [nameOf(claim), states.join(","), ageOf(claim, nowMs)];
});

export const resourceClaimStrategy = defineStrategy<ResourceClaim>({
  defaults: ({ spec }) => defaultRequests(spec?.devices),
  validate: ({ spec }, problems) => validateDeviceClaim(spec.devices, problems.at("spec").at("devices")),
  onStatusUpdate: withoutDeallocatedDevices,
  validateStatus: validateClaimStatus,
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
  statusKeeps: clientMetadata,
  printer: resourceClaimPrinter,
});
