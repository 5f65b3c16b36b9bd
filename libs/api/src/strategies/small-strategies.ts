// Strategies of kinds with few rules: Service IP ranges, devices, trust bundles, volume attribute classes and
// migrations.
import { ipFamily } from "@keelson/base";
import type { ClusterTrustBundle } from "../gen/certificates-v1.ts";
import type { IPAddress, ServiceCIDR } from "../gen/networking-v1.ts";
import type {
  DeviceClaim,
  DeviceTaintRule,
  ResourceClaim,
  ResourceClaimTemplate,
  ResourceSlice,
} from "../gen/resource-v1.ts";
import type { VolumeAttributesClass } from "../gen/storage-v1.ts";
import type { StorageVersionMigration } from "../gen/storagemigration-v1.ts";
import type { Draft } from "../object/json.ts";
import { isCidr } from "../values/ip-address.ts";
import { defineStrategy } from "./strategy.ts";

export const ipAddressStrategy = defineStrategy<IPAddress>({
  nameProblems: (name) => (ipFamily(name) === undefined ? ["must be a valid IP address"] : []),
  validate({ spec }, problems) {
    const at = problems.at("spec").at("parentRef");
    if (spec?.parentRef === undefined) return at.required();
    for (const field of ["resource", "name"] as const)
      if ((spec.parentRef[field] ?? "") === "") at.at(field).required();
  },
  validateUpdate: ({ spec }, old, problems) =>
    problems.at("spec").at("parentRef").immutable(spec?.parentRef, old.spec?.parentRef),
});

export const serviceCidrStrategy = defineStrategy<ServiceCIDR>({
  validate({ spec }, problems) {
    const at = problems.at("spec").at("cidrs");
    const ranges = spec?.cidrs ?? [];
    if (ranges.length === 0) return at.required("at least one CIDR required");
    if (ranges.length > 2) return at.invalid(ranges, "may only hold up to 2 values");
    for (const [index, range] of ranges.entries())
      if (!isCidr(range))
        at.index(index).invalid(range, "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
    const families = ranges.map((range) => ipFamily(range.split("/")[0] ?? ""));
    if (ranges.length === 2 && families[0] === families[1])
      at.invalid(ranges, "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64");
  },
  validateUpdate({ spec }, old, problems) {
    for (const [index, range] of (old.spec?.cidrs ?? []).entries())
      problems.at("spec").at("cidrs").index(index).immutable(spec?.cidrs?.[index], range);
  },
});

export const clusterTrustBundleStrategy = defineStrategy<ClusterTrustBundle>({
  validate({ metadata, spec }, problems) {
    const prefix = (spec.signerName ?? "") === "" ? "" : `${spec.signerName?.replaceAll("/", ":") ?? ""}:`;
    const name = metadata.name ?? "";
    if (prefix !== "" && !name.startsWith(prefix))
      problems
        .at("metadata")
        .at("name")
        .invalid(
          name,
          `ClusterTrustBundle for signerName ${spec.signerName ?? ""} must be named with prefix ${prefix}`,
        );
    if (!spec.trustBundle.includes("-----BEGIN CERTIFICATE-----"))
      problems.at("spec").at("trustBundle").invalid("<value omitted>", "at least one trust anchor must be provided");
  },
  nameProblems: () => [],
  validateUpdate: ({ spec }, old, problems) =>
    problems.at("spec").at("signerName").immutable(spec.signerName, old.spec.signerName),
});

export const volumeAttributesClassStrategy = defineStrategy<VolumeAttributesClass>({
  validate({ driverName }, problems) {
    if (driverName === "") problems.at("driverName").required();
  },
  validateUpdate(entry, old, problems) {
    for (const field of ["driverName", "parameters"] as const)
      if (JSON.stringify(entry[field]) !== JSON.stringify(old[field]))
        problems.at(field).forbidden(`updates to ${field} are forbidden.`);
  },
});

export const storageVersionMigrationStrategy = defineStrategy<StorageVersionMigration>({
  validate({ spec }, problems) {
    if ((spec?.resource.resource ?? "") === "")
      problems.at("spec").at("resource").at("resource").required("resource is required to be set");
  },
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
});

/** A request defaults to one device. */
function defaultRequests(devices: Draft<DeviceClaim> | undefined): void {
  for (const { exactly, firstAvailable } of devices?.requests ?? [])
    for (const request of [...(exactly === undefined ? [] : [exactly]), ...(firstAvailable ?? [])]) {
      request.allocationMode ||= "ExactCount";
      if (request.allocationMode === "ExactCount") request.count ||= 1;
    }
}

export const resourceClaimStrategy = defineStrategy<ResourceClaim>({
  defaults: ({ spec }) => defaultRequests(spec?.devices),
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
});

export const resourceClaimTemplateStrategy = defineStrategy<ResourceClaimTemplate>({
  defaults: ({ spec }) => defaultRequests(spec?.spec?.devices),
  validateUpdate: ({ spec }, old, problems) => problems.at("spec").immutable(spec, old.spec),
});

export const deviceTaintRuleStrategy = defineStrategy<DeviceTaintRule>({
  hasGeneration: true,
  onCreate({ metadata, spec }) {
    if (spec?.taint !== undefined) spec.taint.timeAdded ??= metadata.creationTimestamp;
  },
});

export const resourceSliceStrategy = defineStrategy<ResourceSlice>({
  hasGeneration: true,
  onCreate({ metadata, spec }) {
    for (const device of spec?.devices ?? [])
      for (const taint of device.taints ?? []) taint.timeAdded ??= metadata.creationTimestamp;
  },
});
