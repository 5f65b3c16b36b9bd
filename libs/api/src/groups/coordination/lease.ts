// The strategy of Lease.
import type { Lease } from "../../gen/coordination-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";

const leasePrinter = printer<Lease>(["Name", "Holder", "Age"], (lease, nowMs) => [
  nameOf(lease),
  lease.spec?.holderIdentity ?? "",
  ageOf(lease, nowMs),
]);

export const leaseStrategy = defineStrategy<Lease>({
  allowCreateOnUpdate: true,
  validate: validateLease,
  printer: leasePrinter,
});

function validateLease({ spec }: Lease, problems: Problems): void {
  const at = problems.at("spec");
  if (spec?.leaseDurationSeconds !== undefined && spec.leaseDurationSeconds <= 0)
    at.at("leaseDurationSeconds").invalid(spec.leaseDurationSeconds, "must be greater than 0");
  at.at("leaseTransitions").nonNegative(spec?.leaseTransitions);
}
