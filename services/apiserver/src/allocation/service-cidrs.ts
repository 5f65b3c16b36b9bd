// The ranges that cluster IPs are allocated from: those of the ServiceCIDR objects, of which `kubernetes` is created from
// --service-cluster-ip-range.
import {
  type CidrRange,
  type FailureStatus,
  formatCidr,
  internalError,
  isTerminating,
  jsonEqual,
  type KubeObject,
  parseCidr,
  stringsAt,
} from "@keelson/api";
import { withField } from "@keelson/rest";
import type { ObjectStore } from "../storage/object-store.ts";
import { ensure, systemCause, type SystemWriteParts } from "../storage/system-writes.ts";
import type { ServiceRanges } from "./ip-range.ts";

const prefix = "/registry/servicecidrs/";
const defaultName = "kubernetes";

/**
 * The ranges of all ServiceCIDRs that are not being deleted. The flag's ranges come first, and count even if the default
 * ServiceCIDR is missing or was created from another value of the flag.
 */
export function serviceRanges(objects: ObjectStore, flagRanges: ServiceRanges): CidrRange[] {
  const all = objects.cachedBelow(prefix);
  const retired = all.filter((cidr) => cidr.metadata.name === defaultName && isTerminating(cidr)).flatMap(rangesOf);
  const kept = flagRanges.filter((range) => !isAmong(range, retired));
  const ranges = all.filter((cidr) => !isTerminating(cidr)).flatMap(rangesOf);
  return [...kept, ...ranges.filter((range) => !isAmong(range, kept))];
}

/** Creates the default ServiceCIDR unless it exists, and adds the secondary range of a cluster that became dual-stack. */
export async function ensureDefaultServiceCidr(parts: SystemWriteParts, flagRanges: ServiceRanges): Promise<void> {
  const key = prefix + defaultName;
  const cidrs = flagRanges.map(formatCidr);
  await ensure(parts, key, {
    apiVersion: "networking.k8s.io/v1",
    kind: "ServiceCIDR",
    metadata: { name: defaultName, finalizers: ["networking.k8s.io/service-cidr-finalizer"] },
    spec: { cidrs },
    status: {},
  });
  const lacksSecondary = (cidr: KubeObject | undefined): boolean =>
    cidrs.length > 1 && jsonEqual(stringsAt(cidr, "spec", "cidrs"), cidrs.slice(0, 1));
  if (!lacksSecondary(parts.objects.cached(key)?.object)) return;
  const changed = (): FailureStatus => internalError("the ServiceCIDR was deleted or keeps being modified");
  const options = { cause: systemCause, dryRun: false, missing: changed, exhausted: changed };
  await parts.objects.modify(key, options, ({ object }) =>
    lacksSecondary(object) ? { kind: "write", object: withField(object, "spec", { cidrs }) } : { kind: "keep" },
  );
}

function isAmong(range: CidrRange, ranges: readonly CidrRange[]): boolean {
  return ranges.some(
    ({ family, first, last }) => family === range.family && first === range.first && last === range.last,
  );
}

function rangesOf(cidr: KubeObject): CidrRange[] {
  return stringsAt(cidr, "spec", "cidrs").flatMap((text) => parseCidr(text) ?? []);
}
