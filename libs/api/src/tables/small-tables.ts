// Rows of kinds with few columns: Service IP ranges, devices, pod certificates, volume attribute classes and
// migrations.
import type { ClusterTrustBundle, PodCertificateRequest } from "../gen/certificates-v1.ts";
import type { IPAddress, ServiceCIDR } from "../gen/networking-v1.ts";
import type { DeviceTaintRule, ResourceClaim, ResourceSlice } from "../gen/resource-v1.ts";
import type { VolumeAttributesClass } from "../gen/storage-v1.ts";
import type { StorageVersionMigration } from "../gen/storagemigration-v1.ts";
import { qualifiedResource } from "../object/kube-object.ts";
import { ageOf, nameOf, none, printer, since } from "./printer.ts";

export const ipAddressPrinter = printer<IPAddress>(["Name", "ParentRef", "Age"], (address, nowMs) => {
  const { group = "", resource = "", namespace = "", name = "" } = address.spec?.parentRef ?? {};
  const place = [qualifiedResource({ group, resource }).toLowerCase(), namespace, name];
  const parent = address.spec?.parentRef === undefined ? none : place.filter((part) => part !== "").join("/");
  return [nameOf(address), parent, ageOf(address, nowMs)];
});

export const serviceCidrPrinter = printer<ServiceCIDR>(["Name", "CIDRs", "Age"], (range, nowMs) => [
  nameOf(range),
  (range.spec?.cidrs ?? []).join(","),
  ageOf(range, nowMs),
]);

export const clusterTrustBundlePrinter = printer<ClusterTrustBundle>(["Name", "SignerName"], (bundle) => [
  nameOf(bundle),
  bundle.spec.signerName || none,
]);

export const podCertificateRequestPrinter = printer<PodCertificateRequest>(
  ["Name", "PodName", "ServiceAccountName", "NodeName", "SignerName", "State"],
  (request) => {
    const { podName, serviceAccountName, nodeName, signerName } = request.spec;
    const decisions = (request.status?.conditions ?? []).map(({ type }) => type);
    const state = decisions.findLast((type) => ["Issued", "Denied", "Failed"].includes(type)) ?? "Pending";
    return [nameOf(request), podName, serviceAccountName, nodeName, signerName, state];
  },
);

export const volumeAttributesClassPrinter = printer<VolumeAttributesClass>(
  ["Name", "DriverName", "Age"],
  (entry, nowMs) => [nameOf(entry), entry.driverName, ageOf(entry, nowMs)],
);

export const storageVersionMigrationPrinter = printer<StorageVersionMigration>(
  ["Name", "Resource", "Status"],
  (migration) => {
    const { group = "", resource = "" } = migration.spec?.resource ?? {};
    const status = (migration.status?.conditions ?? []).findLast(
      (condition) => condition.status === "True" && ["Running", "Failed", "Succeeded"].includes(condition.type),
    );
    return [nameOf(migration), qualifiedResource({ group, resource }), status?.type ?? "Unknown"];
  },
);

export const deviceTaintRulePrinter = printer<DeviceTaintRule>(
  ["Name", "Key", "Value", "Effect", "TimeAdded", "Age"],
  (rule, nowMs) => {
    const { key, value = "", effect, timeAdded } = rule.spec.taint;
    const added = timeAdded === undefined ? "" : since(timeAdded, nowMs);
    return [nameOf(rule), key, value, effect, added, ageOf(rule, nowMs)];
  },
);

export const resourceClaimPrinter = printer<ResourceClaim>(["Name", "State", "Age"], (claim, nowMs) => {
  const { allocation, reservedFor = [] } = claim.status ?? {};
  const isDeleted = claim.metadata.deletionTimestamp !== undefined;
  const states = [
    ...(isDeleted ? ["deleted"] : []),
    ...(allocation !== undefined ? ["allocated"] : isDeleted ? [] : ["pending"]),
    ...(allocation !== undefined && reservedFor.length > 0 ? ["reserved"] : []),
  ];
  return [nameOf(claim), states.join(","), ageOf(claim, nowMs)];
});

export const resourceSlicePrinter = printer<ResourceSlice>(
  ["Name", "Node", "Driver", "Pool", "Age"],
  (slice, nowMs) => {
    const { nodeName = "", driver, pool } = slice.spec;
    return [nameOf(slice), nodeName, driver, pool.name, ageOf(slice, nowMs)];
  },
);
