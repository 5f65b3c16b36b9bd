// Validation of the resource requests, limits and claims of containers, and of a pod as a whole.
import type { Container, PodSpec, ResourceRequirements } from "../../../gen/core-v1.ts";
import { dnsLabelProblems } from "../../../validation/names.ts";
import type { Problems, TextRule } from "../../../validation/problems.ts";
import {
  containerResourceNameProblems,
  isHugePages,
  isNativeResource,
  resourceNameProblems,
  validateResourceAmount,
} from "../../../validation/resources.ts";
import { compareQuantity, formatQuantity, parseQuantity, quantityOf } from "../../../values/quantity.ts";
import { containerTotals, isPodLevelResource } from "./resource-totals.ts";

type Rules = {
  /** The names in the pod's `resourceClaims`. */
  readonly claims: ReadonlySet<string>;
  readonly nameProblems?: TextRule;
};

const billion = 1_000_000_000n;

export function validateResourceRequirements(resources: ResourceRequirements, rules: Rules, problems: Problems): void {
  const { nameProblems = containerResourceNameProblems } = rules;
  const names: string[] = [];
  for (const list of ["limits", "requests"] as const)
    for (const [name, amount] of Object.entries(resources[list] ?? {})) {
      const at = problems.at(list).key(name);
      names.push(name);
      at.optionalText(name, nameProblems);
      validateResourceAmount(name, amount, at);
      if (list === "requests") validateRequest(name, amount, resources.limits?.[name], problems);
      if (isHugePages(name) && !isWholePages(name, amount))
        at.invalid(amount, `${amount} is not positive integer multiple of ${name}`);
    }
  if (names.some(isHugePages) && !names.includes("cpu") && !names.includes("memory"))
    problems.forbidden("HugePages require cpu or memory");
  if (resources.claims !== undefined) validateClaims(resources, rules.claims, problems.at("claims"));
}

function validateRequest(name: string, request: string, limit: string | undefined, problems: Problems): void {
  const mayOvercommit = isNativeResource(name) && !isHugePages(name);
  if (limit === undefined) {
    if (!mayOvercommit) problems.at("limits").required("Limit must be set for non overcommitable resources");
    return;
  }
  const order = request === limit ? 0 : compareQuantity(quantityOf(request), quantityOf(limit));
  if (order !== 0 && !mayOvercommit)
    problems.at("requests").invalid(request, `must be equal to ${name} limit of ${limit}`);
  else if (order > 0)
    problems.at("requests").invalid(request, `must be less than or equal to ${name} limit of ${limit}`);
}

function isWholePages(name: string, amount: string): boolean {
  const size = parseQuantity(name.slice("hugepages-".length))?.nanos ?? 0n;
  const bytes = (quantityOf(amount).nanos + billion - 1n) / billion;
  return (
    size > 0n &&
    size % billion === 0n &&
    (amount.startsWith("-") ? quantityOf(amount).nanos : bytes * billion) % size === 0n
  );
}

function validateClaims({ claims }: ResourceRequirements, declared: ReadonlySet<string>, problems: Problems): void {
  // A container uses a claim either whole, or by some of its requests.
  const [whole, inPart] = [new Set<string>(), new Set<string>()];
  const requests = new Set<string>();
  problems.each(claims, ({ name, request }, at) => {
    if (name === "") return at.required();
    const key = `${name}/${request}`;
    if (whole.has(name) || (request === undefined && inPart.has(name))) at.duplicate(name);
    else if (requests.has(key)) at.duplicate(key);
    at.at("request").optionalText(request, dnsLabelProblems);
    (request === undefined ? whole : inPart).add(name);
    requests.add(key);
    if (declared.has(name)) return;
    const names = declared.size === 0 ? " which is empty" : `: ${[...declared].sort().join(", ")}`;
    at.notFound(name, `must be one of the names in pod.spec.resourceClaims${names}`);
  });
}

export function validateResizePolicy({ resizePolicy }: Container, spec: PodSpec, problems: Problems): void {
  if (resizePolicy === undefined) return;
  const seen = new Set<string>();
  problems.each(resizePolicy, ({ resourceName, restartPolicy }, at) => {
    if (seen.has(resourceName)) at.duplicate(resourceName);
    seen.add(resourceName);
    problems.oneOf(resourceName, ["cpu", "memory"]);
    problems.oneOf(restartPolicy, ["NotRequired", "RestartContainer"]);
    if (spec.restartPolicy === "Never" && restartPolicy !== "NotRequired")
      problems.invalid(restartPolicy, "must be 'NotRequired' when `restartPolicy` is 'Never'");
  });
}

/** `spec.resources`, which must cover what the containers ask for. */
export function validatePodResources(spec: PodSpec, claims: ReadonlySet<string>, problems: Problems): void {
  const { resources } = spec;
  if (resources === undefined) return;
  if (spec.os?.name === "windows") return problems.forbidden("may not be set for a windows pod");
  if (resources.claims !== undefined)
    problems.at("claims").forbidden("claims may not be set for Resources at pod-level");
  validateResourceRequirements(resources, { claims, nameProblems: resourceNameProblems }, problems);
  for (const list of ["limits", "requests"] as const) {
    const totals = containerTotals(spec, list);
    for (const [name, amount] of Object.entries(resources[list] ?? {})) {
      const at = problems.at(list).key(name);
      if (!isPodLevelResource(name) && resourceNameProblems(name).length === 0)
        at.notSupported(name, ["cpu", "hugepages-", "memory"]);
      const total = list === "requests" || isHugePages(name) ? totals.get(name) : undefined;
      if (total !== undefined && compareQuantity(total, quantityOf(amount)) > 0)
        at.invalid(amount, `must be greater than or equal to aggregate container ${list} of ${formatQuantity(total)}`);
    }
  }
  problems.at("containers").each(spec.containers, (container, at) => {
    for (const [name, limit] of Object.entries(container.resources?.limits ?? {})) {
      const podLimit = resources.limits?.[name];
      if (podLimit !== undefined && compareQuantity(quantityOf(limit), quantityOf(podLimit)) > 0)
        at.key(name).at("limits").invalid(limit, `must be less than or equal to pod limits of ${podLimit}`);
    }
  });
}
