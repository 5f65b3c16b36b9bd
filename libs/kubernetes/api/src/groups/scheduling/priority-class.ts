// The strategy of PriorityClass.
import type { PriorityClass } from "../../gen/scheduling-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";

const userPriorityMax = 1_000_000_000;

const systemPriorities: Readonly<Record<string, number>> = {
  "system-cluster-critical": 2_000_000_000,
  "system-node-critical": 2_000_001_000,
};

const priorityClassPrinter = printer<PriorityClass>(
  ["Name", "#Value", "Global-Default", "Age", "PreemptionPolicy"],
  (entry, nowMs) => [
    nameOf(entry),
    entry.value,
    entry.globalDefault ?? false,
    ageOf(entry, nowMs),
    entry.preemptionPolicy ?? "",
  ],
);

export const priorityClassStrategy = defineStrategy<PriorityClass>({
  defaults(entry) {
    entry.preemptionPolicy ??= "PreemptLowerPriority";
  },
  onCreate: ({ metadata }) => void (metadata.generation = 1),
  validate: validatePriorityClass,
  validateUpdate: validatePriorityClassUpdate,
  printer: priorityClassPrinter,
});

function validatePriorityClass({ metadata, value, preemptionPolicy }: PriorityClass, problems: Problems): void {
  const { name = "" } = metadata;
  if (name.startsWith("system-")) {
    const fixed = systemPriorities[name];
    const error =
      fixed === undefined
        ? `${name} is not a known system priority class`
        : `value of ${name} PriorityClass must be ${fixed}`;
    if (fixed !== value)
      problems
        .at("metadata.name")
        .forbidden(`priority class names with 'system-' prefix are reserved for system use only. error: ${error}`);
  } else if (value > userPriorityMax)
    problems.at("value").forbidden(`maximum allowed value of a user defined priority is ${userPriorityMax}`);
  problems.at("preemptionPolicy").oneInOrder(preemptionPolicy, ["PreemptLowerPriority", "Never"]);
}

function validatePriorityClassUpdate(entry: PriorityClass, old: PriorityClass, problems: Problems): void {
  if (entry.value !== old.value) problems.at("value").forbidden("may not be changed in an update.");
  problems.at("preemptionPolicy").immutable(entry.preemptionPolicy, old.preemptionPolicy);
}
