// The strategy of ServiceCIDR.
import { ipFamily } from "@keelson/base";
import type { ServiceCIDR } from "../../gen/networking-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { isCidr } from "../../values/ip-address.ts";

const serviceCidrPrinter = printer<ServiceCIDR>(["Name", "CIDRs", "Age"], (range, nowMs) => [
  nameOf(range),
  (range.spec?.cidrs ?? []).join(","),
  ageOf(range, nowMs),
]);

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
  printer: serviceCidrPrinter,
});
