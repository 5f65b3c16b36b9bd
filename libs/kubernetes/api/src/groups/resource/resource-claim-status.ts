// Validation of a ResourceClaim's status: its allocation, its consumers, and what drivers report about its devices.
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  DeviceClaim,
  NetworkDeviceData,
  ResourceClaim,
  ResourceClaimConsumerReference,
} from "../../gen/resource-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { validateStatusConditions } from "../../validation/conditions.ts";
import { dnsLabelProblems } from "../../validation/names.ts";
import { validateNodeSelector } from "../../validation/node-selector.ts";
import type { Problems } from "../../validation/problems.ts";
import { isCidr } from "../../values/ip-address.ts";
import { validateRequestReference, validateRequestReferences } from "./device-claim.ts";
import {
  byValue,
  listItemsMax,
  validateBindingConditions,
  validateConfiguration,
  validateDriverName,
  validateEmbeddedObject,
  validateList,
  validatePoolName,
} from "./device-rules.ts";

const consumersMax = 256;
const conditionsMax = 8;
const addressesMax = 16;
const [interfaceNameBytesMax, hardwareAddressBytesMax] = [256, 128];

type DeviceId = Pick<AllocatedDeviceStatus, "driver" | "pool" | "device" | "shareID">;

const idOf = ({ driver, pool, device, shareID }: DeviceId): string =>
  [driver, pool, device, shareID || []].flat().join("/");

export function validateClaimStatus(claim: ResourceClaim, old: ResourceClaim, problems: Problems): void {
  const { allocation, devices, reservedFor = [] } = claim.status ?? {};
  const at = problems.at("status");
  const consumersAt = at.at("reservedFor");
  const unique = { key: ({ uid }: ResourceClaimConsumerReference) => uid, field: "uid" };
  validateList(
    reservedFor,
    {
      max: consumersMax,
      unique,
      each: (consumer, consumerAt) => {
        for (const field of ["resource", "name", "uid"] as const) consumerAt.at(field).requiredText(consumer[field]);
      },
    },
    consumersAt,
  );
  const isNew = (consumer: ResourceClaimConsumerReference): boolean =>
    !(old.status?.reservedFor ?? []).some((before) => jsonEqual(before, consumer));
  if (reservedFor.length > 0 && allocation === undefined)
    consumersAt.forbidden("may not be specified when `allocated` is not set");
  else if (claim.metadata.deletionTimestamp !== undefined && reservedFor.some(isNew))
    consumersAt.forbidden("new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set");
  const allocated = new Set(allocation?.devices?.results?.map(idOf));
  validateList(
    devices,
    {
      unique: { key: idOf, field: "deviceID" },
      each: (device, deviceAt) => validateDeviceStatus(device, allocated, deviceAt),
    },
    at.at("devices"),
  );
  if (allocation === undefined) return;
  if (old.status?.allocation === undefined) validateAllocation(allocation, claim.spec.devices, at.at("allocation"));
  else at.at("allocation").immutable(allocation, old.status.allocation);
}

/** The statuses of devices that are no longer allocated are dropped, so that a scheduler can deallocate in one update. */
export function withoutDeallocatedDevices(claim: ResourceClaim, old: ResourceClaim): ResourceClaim {
  const allocatedIn = ({ status }: ResourceClaim): ReadonlySet<string> =>
    new Set(status?.allocation?.devices?.results?.map(idOf));
  const [before, now] = [allocatedIn(old), allocatedIn(claim)];
  const { devices = [], ...rest } = claim.status ?? {};
  const kept = devices.filter((device) => now.has(idOf(device)) || !before.has(idOf(device)));
  return kept.length === devices.length
    ? claim
    : { ...claim, status: kept.length === 0 ? rest : { ...rest, devices: kept } };
}

function validateAllocation({ devices, nodeSelector }: AllocationResult, claim: DeviceClaim, problems: Problems): void {
  validateList(
    devices?.results,
    {
      max: listItemsMax,
      each: (result, at) => {
        validateRequestReference(result.request, claim, at.at("request"));
        validateDeviceId(result, at);
        validateBindingConditions(result, at);
      },
    },
    problems.at("devices").at("results"),
  );
  // From the claim and from the classes.
  validateList(
    devices?.config,
    {
      max: 2 * listItemsMax,
      each: (config, at) => {
        at.at("source").oneOf(config.source, ["FromClaim", "FromClass"]);
        validateRequestReferences(config.requests, claim, at.at("requests"));
        validateConfiguration(config, at);
      },
    },
    problems.at("devices").at("config"),
  );
  if (nodeSelector !== undefined) validateNodeSelector(nodeSelector, problems.at("nodeSelector"));
}

function validateDeviceId({ driver, pool, device, shareID }: DeviceId, problems: Problems): void {
  validateDriverName(driver, problems.at("driver"));
  validatePoolName(pool, problems.at("pool"));
  problems.at("device").invalidAll(device, dnsLabelProblems(device));
  if (shareID !== undefined && !/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(shareID))
    problems
      .at("shareID")
      .invalid(
        shareID,
        "uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters",
      );
}

function validateDeviceStatus(device: AllocatedDeviceStatus, allocated: ReadonlySet<string>, problems: Problems): void {
  const { conditions, data, networkData } = device;
  validateDeviceId(device, problems);
  if (!allocated.has(idOf(device))) problems.invalid(idOf(device), "must be an allocated device in the claim");
  if (conditions?.length > conditionsMax) problems.at("conditions").tooMany(conditions.length, conditionsMax);
  validateStatusConditions(conditions, problems.at("conditions"));
  if (data !== undefined && data !== null) validateEmbeddedObject(data, problems.at("data"));
  if (networkData !== undefined) validateNetworkData(networkData, problems.at("networkData"));
}

function validateNetworkData(
  { interfaceName = "", hardwareAddress = "", ips }: NetworkDeviceData,
  problems: Problems,
): void {
  if (interfaceName.length > interfaceNameBytesMax) problems.at("interfaceName").tooLong(interfaceNameBytesMax);
  if (hardwareAddress.length > hardwareAddressBytesMax) problems.at("hardwareAddress").tooLong(hardwareAddressBytesMax);
  validateList(
    ips,
    {
      max: addressesMax,
      unique: byValue,
      each: (address, at) => {
        if (!isCidr(address))
          at.invalid(address, "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)");
      },
    },
    problems.at("ips"),
  );
}
