// The ranges that cluster IPs are allocated from: those of the ServiceCIDR objects, of which `kubernetes` is created from
// --service-cluster-ip-range.
import type { KubeObject } from "@keelson/api";
import { child, strings } from "@keelson/rest";
import type { ObjectStore } from "../storage/object-store.ts";
import { ensure, type SystemWriteParts } from "../storage/system-writes.ts";
import { formatIp, type IpRange, parseCidr } from "./ip-range.ts";

const prefix = "/registry/servicecidrs/";
const defaultName = "kubernetes";

/**
 * The IPv4 ranges of all ServiceCIDRs that are not being deleted. The flag's range comes first, and counts even if the
 * default ServiceCIDR is missing or was created from another value of the flag.
 */
export function serviceRanges(objects: ObjectStore, flagRange: IpRange): IpRange[] {
  const isFlagRange = ({ base, size }: IpRange): boolean => base === flagRange.base && size === flagRange.size;
  const all = objects.cachedBelow(prefix);
  const isRetired = all.some(
    (cidr) => cidr.metadata.name === defaultName && isTerminating(cidr) && rangesOf(cidr).some(isFlagRange),
  );
  const ranges = all.filter((cidr) => !isTerminating(cidr)).flatMap(rangesOf);
  return isRetired ? ranges : [flagRange, ...ranges.filter((range) => !isFlagRange(range))];
}

/** Creates the default ServiceCIDR unless it exists. */
export function ensureDefaultServiceCidr(parts: SystemWriteParts, { base, size }: IpRange): Promise<void> {
  return ensure(parts, prefix + defaultName, {
    apiVersion: "networking.k8s.io/v1",
    kind: "ServiceCIDR",
    metadata: { name: defaultName, finalizers: ["networking.k8s.io/service-cidr-finalizer"] },
    spec: { cidrs: [`${formatIp(base)}/${32 - Math.log2(size)}`] },
    status: {},
  });
}

function rangesOf(cidr: KubeObject): IpRange[] {
  return strings(child(cidr, "spec"), "cidrs").flatMap((text) => parseCidr(text) ?? []);
}

function isTerminating({ metadata }: KubeObject): boolean {
  return metadata.deletionTimestamp !== undefined;
}
