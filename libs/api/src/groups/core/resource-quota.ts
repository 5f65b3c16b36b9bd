// The strategy of ResourceQuota.
import type { ResourceQuota } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { labelKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { compareQuantity, parseQuantity, zeroQuantity } from "../../values/quantity.ts";

const resourceQuotaPrinter = printer<ResourceQuota>(["Name", "Request", "Limit", "Age"], (quota, nowMs) => {
  const used = quota.status?.used ?? {};
  const requests: string[] = [];
  const limits: string[] = [];
  for (const [resource, hard] of Object.entries(quota.status?.hard ?? {}).sort(([a], [b]) => (a < b ? -1 : 1)))
    (resource.startsWith("limits.") ? limits : requests).push(`${resource}: ${used[resource] ?? "0"}/${hard}`);
  return [nameOf(quota), requests.join(", "), limits.join(", "), ageOf(quota, nowMs)];
});

export const resourceQuotaStrategy = defineStrategy<ResourceQuota>({
  validate: validateResourceQuota,
  printer: resourceQuotaPrinter,
});

function validateResourceQuota({ spec }: ResourceQuota, problems: Problems): void {
  for (const [resource, amount] of Object.entries(spec?.hard ?? {})) {
    const at = problems.at("spec").at("hard").key(resource);
    at.invalidAll(resource, labelKeyProblems(resource));
    const parsed = parseQuantity(amount);
    if (parsed === undefined || compareQuantity(parsed, zeroQuantity) < 0)
      at.invalid(amount, "must be greater than or equal to 0");
  }
}
