// The strategy of Lease.
import type { Lease } from "../../gen/coordination-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { labelKeyProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";

const leasePrinter = printer<Lease>(["Name", "Holder", "Age"], (lease, nowMs) => [
  nameOf(lease),
  lease.spec?.holderIdentity ?? "",
  ageOf(lease, nowMs),
]);

export const leaseStrategy = defineStrategy<Lease>({
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  validate: validateLease,
  printer: leasePrinter,
});

function validateLease({ spec }: Lease, problems: Problems): void {
  const at = problems.at("spec");
  if (spec?.leaseDurationSeconds !== undefined && spec.leaseDurationSeconds <= 0)
    at.at("leaseDurationSeconds").invalid(spec.leaseDurationSeconds, "must be greater than 0");
  at.at("leaseTransitions").nonNegative(spec?.leaseTransitions);
  // Upstream's errors repeat the name of the field.
  if (spec?.strategy?.includes("/") === true) at.at("strategy.strategy").optionalText(spec.strategy, labelKeyProblems);
  else at.at("strategy.strategy").optionalOneOf(spec?.strategy, ["OldestEmulationVersion"]);
  if (spec?.preferredHolder && !spec.strategy)
    at.at("preferredHolder").forbidden("may only be specified if `strategy` is defined");
}
