// Computes one object's quota usage under every applicable resource name.
import {
  childAt,
  classOfClaim,
  type JsonObject,
  type KubeObject,
  numberAt,
  objectsAt,
  parseTime,
  type PersistentVolumeClaim,
  type Pod,
  type Quantity,
  quantityFromValue,
  type Service,
  stringAt,
} from "@keelson/api";
import { addAmounts, type Amounts, amountsOf, larger, nothing, podAmounts } from "./amounts.ts";

/** Which resource an object belongs to. */
export type Counted = { readonly group: string; readonly resource: string };

/** `count/deployments.apps`, `count/pods`. */
export function countName({ group, resource }: Counted): string {
  return `count/${resource}${group === "" ? "" : `.${group}`}`;
}

/** Kinds that quotas also count by their bare name. */
const bareNames: ReadonlySet<string> = new Set([
  "configmaps",
  "persistentvolumeclaims",
  "replicationcontrollers",
  "resourcequotas",
  "secrets",
  "services",
]);

const one = quantityFromValue(1);

export function isResourceClaim({ group, resource }: Counted): boolean {
  return group === "resource.k8s.io" && resource === "resourceclaims";
}

/**
 * One object's usage by resource name. A finished pod counts only towards the object count. A ResourceClaim also counts
 * towards the extended resources that its classes in `deviceClasses` stand for.
 */
export function usageOf(
  kind: Counted,
  object: KubeObject,
  nowMs: number,
  deviceClasses: readonly KubeObject[] = [],
): Amounts {
  const usage = new Map([[countName(kind), one]]);
  if (isResourceClaim(kind)) addDevices(usage, object, deviceClasses);
  if (kind.group !== "") return usage;
  if (bareNames.has(kind.resource)) usage.set(kind.resource, one);
  switch (kind.resource) {
    case "pods":
      if (!isFinished(object as Pod, nowMs)) addPod(usage, object as Pod);
      break;
    case "services":
      addService(usage, object as Service);
      break;
    case "persistentvolumeclaims":
      addClaim(usage, object as PersistentVolumeClaim);
      break;
    default:
  }
  return usage;
}

function isFinished({ metadata, status }: Pod, nowMs: number): boolean {
  if (status?.phase === "Succeeded" || status?.phase === "Failed") return true;
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  if (deletionTimestamp === undefined || deletionTimestamp === null || deletionGracePeriodSeconds === undefined)
    return false;
  // A pod on a lost node never reports a terminal phase, so stop counting it after its grace period.
  return nowMs > (parseTime(deletionTimestamp) ?? nowMs) + 1000 * (deletionGracePeriodSeconds ?? 0);
}

type Usage = Map<string, Quantity>;

const limited: ReadonlySet<string> = new Set(["cpu", "memory", "ephemeral-storage"]);

function addPod(usage: Usage, pod: Pod): void {
  usage.set("pods", one);
  for (const [name, amount] of podAmounts(pod.spec, "requests", pod.status)) {
    const isBuiltIn = limited.has(name) || name.startsWith("hugepages-");
    if (isBuiltIn) usage.set(name, amount);
    if (isBuiltIn || isExtended(name)) usage.set(`requests.${name}`, amount);
  }
  for (const [name, amount] of podAmounts(pod.spec, "limits", pod.status))
    if (limited.has(name)) usage.set(`limits.${name}`, amount);
}

function isExtended(name: string): boolean {
  return name.startsWith("deviceclass.resource.kubernetes.io/") || !name.includes("kubernetes.io/");
}

function addService(usage: Usage, { spec }: Service): void {
  const ports = spec?.ports ?? [];
  const isLoadBalancer = spec?.type === "LoadBalancer";
  const withNodePort =
    spec?.type === "NodePort" || (isLoadBalancer && spec.allocateLoadBalancerNodePorts !== false)
      ? ports.length
      : isLoadBalancer
        ? ports.filter(({ nodePort = 0 }) => nodePort !== 0).length
        : 0;
  usage.set("services.nodeports", quantityFromValue(withNodePort));
  usage.set("services.loadbalancers", quantityFromValue(isLoadBalancer ? 1 : 0));
}

function addClaim(usage: Usage, claim: PersistentVolumeClaim): void {
  // After a failed expansion, the request can be lowered below what may already be allocated.
  const storage = larger(amountsOf(claim.spec?.resources?.requests), amountsOf(claim.status?.allocatedResources)).get(
    "storage",
  );
  const className = classOfClaim(claim) ?? "";
  const names = className === "" ? [""] : ["", `${className}.storageclass.storage.k8s.io/`];
  for (const name of names) {
    if (name !== "") usage.set(`${name}persistentvolumeclaims`, one);
    if (storage !== undefined) usage.set(`${name}requests.storage`, inWholeBytes(storage));
  }
}

function inWholeBytes(size: Quantity): Quantity {
  return quantityFromValue((size.nanos + 999_999_999n) / 1_000_000_000n, size.format);
}

/** A claim is charged for the most devices of each class that its allocation can have. */
function addDevices(usage: Usage, claim: KubeObject, deviceClasses: readonly KubeObject[]): void {
  let counts = nothing;
  for (const request of objectsAt(claim, "spec", "devices", "requests")) {
    const exactly = childAt(request, "exactly");
    const choices = exactly === undefined ? objectsAt(request, "firstAvailable") : [exactly];
    counts = addAmounts(counts, choices.map(devicesOf).reduce(larger, nothing));
  }
  let total = nothing;
  for (const [className, count] of counts) {
    const deviceClass = deviceClasses.find(({ metadata }) => metadata.name === className);
    const extendedName = stringAt(deviceClass, "spec", "extendedResourceName");
    const names = [
      `${className}.deviceclass.resource.k8s.io/devices`,
      `requests.deviceclass.resource.kubernetes.io/${className}`,
      ...(extendedName === "" ? [] : [`requests.${extendedName}`]),
    ];
    total = addAmounts(total, new Map(names.map((name) => [name, count])));
  }
  for (const [name, count] of total) usage.set(name, count);
}

/** The most devices that one claim can be allocated. */
const devicesPerClaimMax = 32;

function devicesOf(request: JsonObject): Amounts {
  const isAll = stringAt(request, "allocationMode") === "All";
  const count = isAll ? devicesPerClaimMax : (numberAt(request, "count") ?? 1);
  return new Map([[stringAt(request, "deviceClassName"), quantityFromValue(count)]]);
}
