// Validation of resource names and amounts, wherever a map of them occurs.
import { quantityMilliValue, quantityOf } from "../values/quantity.ts";
import { labelKeyProblems } from "./names.ts";
import type { Problems } from "./problems.ts";

export type ResourceList = Readonly<Record<string, string>>;

const containerResources: ReadonlySet<string> = new Set(["cpu", "memory", "ephemeral-storage"]);

/** The resources that count objects. */
const countedResources: ReadonlySet<string> = new Set([
  "configmaps",
  "persistentvolumeclaims",
  "pods",
  "replicationcontrollers",
  "resourcequotas",
  "secrets",
  "services",
  "services.loadbalancers",
  "services.nodeports",
]);

const standardResources: ReadonlySet<string> = new Set([
  ...[...containerResources].flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
  ...countedResources,
  "storage",
  "requests.storage",
]);

export function isHugePages(name: string): boolean {
  return name.startsWith("hugepages-");
}

/** A resource that Kubernetes defines: its name has no domain, or one of Kubernetes'. */
export function isNativeResource(name: string): boolean {
  return !name.includes("/") || name.includes("kubernetes.io/");
}

export function isExtendedResource(name: string): boolean {
  return !isNativeResource(name) && !name.startsWith("requests.") && labelKeyProblems(`requests.${name}`).length === 0;
}

export function resourceNameProblems(name: string): string[] {
  if (standardResources.has(name)) return [];
  const problems = labelKeyProblems(name);
  if (problems.length > 0 || name.includes("/") || /^(requests\.)?hugepages-/.test(name)) return problems;
  return ["must be a standard resource type or fully qualified"];
}

export function containerResourceNameProblems(name: string): string[] {
  if (containerResources.has(name)) return [];
  const problems = resourceNameProblems(name);
  if (!name.includes("/") && !isHugePages(name)) problems.push("must be a standard resource for containers");
  if (!isNativeResource(name) && !isExtendedResource(name))
    problems.push("doesn't follow extended resource name standard");
  return problems;
}

/** The amount must not be negative, and must be whole if the resource counts things. */
export function validateResourceAmount(name: string, amount: string, problems: Problems): void {
  validateNonNegativeQuantity(amount, problems);
  if ((countedResources.has(name) || isExtendedResource(name)) && isFractional(amount))
    problems.invalid(amount, "must be an integer");
}

/** `amount` is canonical, as every decoded quantity is. */
export function validateNonNegativeQuantity(amount: string | undefined, problems: Problems): void {
  if (amount?.startsWith("-") === true) problems.invalid(amount, "must be greater than or equal to 0");
}

function isFractional(amount: string): boolean {
  const quantity = quantityOf(amount);
  return quantity.nanos % 1_000_000_000n !== 0n && quantityMilliValue(quantity) % 1000 !== 0;
}

/** Warns about a fraction of a byte, which usually is `m` written for `M`. */
export function fractionalByteWarnings(list: ResourceList | undefined, name: string, path: string): string[] {
  const amount = list?.[name];
  if (amount === undefined || !isFractional(amount)) return [];
  return [`${path}[${name}]: fractional byte value "${amount}" is invalid, must be an integer`];
}
