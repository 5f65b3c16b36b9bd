// The strategy of RuntimeClass.
import type { RuntimeClass } from "../../gen/node-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { dnsLabelProblems } from "../../validation/names.ts";
import { deprecatedLabels } from "../../validation/node-label-warnings.ts";
import { validateLabels } from "../../validation/object-meta-validation.ts";
import type { Problems } from "../../validation/problems.ts";
import { containerResourceNameProblems, validateResourceAmount } from "../../validation/resources.ts";
import { validateToleration } from "../../validation/tolerations.ts";

const runtimeClassPrinter = printer<RuntimeClass>(["Name", "Handler", "Age"], (entry, nowMs) => [
  nameOf(entry),
  entry.handler,
  ageOf(entry, nowMs),
]);

export const runtimeClassStrategy = defineStrategy<RuntimeClass>({
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  validate: validateRuntimeClass,
  validateUpdate: ({ handler }, old, problems) => problems.at("handler").immutable(handler, old.handler),
  warnings: ({ scheduling }) =>
    Object.keys(scheduling?.nodeSelector ?? {}).flatMap((key) =>
      deprecatedLabels.has(key) ? [`scheduling.nodeSelector: ${deprecatedLabels.get(key)}`] : [],
    ),
  printer: runtimeClassPrinter,
});

/** The paths `overhead.limits` and `tolerations.tolerations` are upstream's. */
function validateRuntimeClass({ handler, overhead, scheduling }: RuntimeClass, problems: Problems): void {
  problems.at("handler").optionalText(handler, dnsLabelProblems);
  for (const [name, amount] of Object.entries(overhead?.podFixed ?? {})) {
    const at = problems.at("overhead.limits").key(name);
    at.optionalText(name, containerResourceNameProblems);
    validateResourceAmount(name, amount, at);
  }
  validateLabels(scheduling?.nodeSelector, problems.at("scheduling.nodeSelector"));
  problems.at("scheduling.tolerations.tolerations").each(scheduling?.tolerations, validateToleration);
  const seen = new Set<string>();
  problems.at("scheduling.tolerations").each(scheduling?.tolerations, (toleration, at) => {
    const identity = JSON.stringify([toleration.key, toleration.operator, toleration.value, toleration.effect]);
    if (seen.has(identity)) at.duplicate(toleration);
    seen.add(identity);
  });
}
