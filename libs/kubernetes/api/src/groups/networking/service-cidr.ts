// The strategy of ServiceCIDR.
import { ipFamily } from "@keelson/base";
import type { ServiceCIDR } from "../../gen/networking-v1.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { cidrProblems } from "../../validation/addresses.ts";
import type { Problems } from "../../validation/problems.ts";

const serviceCidrPrinter = printer<ServiceCIDR>(["Name", "CIDRs", "Age"], (range, nowMs) => [
  nameOf(range),
  (range.spec?.cidrs ?? []).join(","),
  ageOf(range, nowMs),
]);

export const serviceCidrStrategy = defineStrategy<ServiceCIDR>({
  validateCreate: ({ spec }, problems) => validateRanges(spec?.cidrs ?? [], problems.at("spec").at("cidrs")),
  // The only change allowed is a second range, of the other family.
  validateUpdate({ spec }, old, problems) {
    const at = problems.at("spec").at("cidrs");
    const [ranges, before] = [spec?.cidrs ?? [], old.spec?.cidrs ?? []];
    const isExtended = before.length === 1 && ranges.length === 2;
    if (ranges.length !== before.length && !isExtended) return at.invalid(ranges, "field is immutable");
    for (const [index, range] of before.entries()) at.index(index).immutable(ranges[index], range);
    if (isExtended) validateRanges(ranges, at);
  },
  warnings: ({ spec }) =>
    (spec?.cidrs ?? []).flatMap((range, index) =>
      range.includes(":") ? [`spec.cidrs[${index}] has no effect: Services get only IPv4 addresses`] : [],
    ),
  statusKeeps: clientMetadata,
  printer: serviceCidrPrinter,
});

function validateRanges(ranges: readonly string[], problems: Problems): void {
  if (ranges.length === 0) return problems.required("at least one CIDR required");
  if (ranges.length > 2) return problems.invalid(ranges, "may only hold up to 2 values");
  problems.each(ranges, (range, at) => at.invalidAll(range, cidrProblems(range)));
  const families = ranges.map((range) => ipFamily(range.split("/")[0] ?? ""));
  if (ranges.length === 2 && families[0] === families[1])
    problems.invalid(
      ranges,
      "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64",
    );
}
