// The strategy of PriorityLevelConfiguration.
import type { PriorityLevelConfiguration } from "../../gen/flowcontrol-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";

const priorityLevelPrinter = printer<PriorityLevelConfiguration>(
  ["Name", "Type", "NominalConcurrencyShares", "Queues", "HandSize", "QueueLengthLimit", "Age"],
  (level, nowMs) => {
    const limited = level.spec?.limited;
    const queuing = limited?.limitResponse?.queuing;
    const cell = (value: number | undefined): string => (value === undefined ? none : String(value));
    const shares = limited?.nominalConcurrencyShares ?? level.spec?.exempt?.nominalConcurrencyShares;
    return [
      nameOf(level),
      level.spec?.type ?? "",
      cell(shares),
      cell(queuing?.queues),
      cell(queuing?.handSize),
      cell(queuing?.queueLengthLimit),
      ageOf(level, nowMs),
    ];
  },
);

export const priorityLevelStrategy = defineStrategy<PriorityLevelConfiguration>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec?.exempt !== undefined) {
      spec.exempt.nominalConcurrencyShares ??= 0;
      spec.exempt.lendablePercent ??= 0;
    }
    if (spec?.limited === undefined) return;
    spec.limited.nominalConcurrencyShares ??= 30;
    spec.limited.lendablePercent ??= 0;
    const queuing = spec.limited.limitResponse?.queuing;
    if (queuing === undefined) return;
    queuing.queues ||= 64;
    queuing.handSize ||= 8;
    queuing.queueLengthLimit ||= 50;
  },
  printer: priorityLevelPrinter,
});
