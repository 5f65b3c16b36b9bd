// The strategy of PriorityLevelConfiguration.
import type {
  LimitedPriorityLevelConfiguration,
  PriorityLevelConfiguration,
  QueuingConfiguration,
} from "../../gen/flowcontrol-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { clientMetadata } from "../../strategies/status-update.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateConditionTypes } from "./conditions.ts";
import { catchAllLevel } from "./mandatory.ts";

const queuesMax = 10_000_000;

/** Shuffle sharding deals a hand of queues from a hash of this many bits. */
const hashBits = 60;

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
  statusKeeps: clientMetadata,
  validate: validatePriorityLevel,
  validateStatus: validateConditionTypes,
  printer: priorityLevelPrinter,
});

function validatePriorityLevel({ metadata: { name }, spec }: PriorityLevelConfiguration, problems: Problems): void {
  const { type, exempt, limited } = spec;
  const at = problems.at("spec");
  if ((name === "exempt") !== (type === "Exempt"))
    at.at("type").invalid(type, "must be 'Exempt' if and only if `name` is 'exempt'");
  if (type === "Exempt") {
    if (limited !== undefined) at.at("limited").forbidden("must be nil if the type is not Limited");
    validateShares(exempt ?? {}, at.at("exempt"));
  } else if (type === "Limited") {
    if (exempt !== undefined) at.at("exempt").forbidden("must be nil if the type is Limited");
    if (limited === undefined) at.at("limited").required("must not be empty when type is Limited");
    else validateLimited(limited, at.at("limited"));
  } else at.at("type").notSupported(type, ["Exempt", "Limited"]);
  if (name === "catch-all" && !jsonEqual(spec, catchAllLevel))
    at.invalid(spec, "spec of 'catch-all' must equal the fixed value");
  if (name === "exempt" && (type !== "Exempt" || limited !== undefined))
    at.invalid(spec, "spec of 'exempt' except the 'spec.exempt' field must equal the fixed value");
}

function validateShares(
  { nominalConcurrencyShares: shares = 0, lendablePercent }: LimitedPriorityLevelConfiguration,
  at: Problems,
): void {
  if (shares < 0) at.at("nominalConcurrencyShares").invalid(shares, "must be a non-negative integer");
  at.at("lendablePercent").between(lendablePercent, 0, 100);
}

function validateLimited(limited: LimitedPriorityLevelConfiguration, at: Problems): void {
  validateShares(limited, at);
  const { borrowingLimitPercent: borrowing = 0 } = limited;
  if (borrowing < 0) at.at("borrowingLimitPercent").invalid(borrowing, "if specified, must be a non-negative integer");
  const { type = "", queuing } = limited.limitResponse ?? {};
  const queuingAt = at.at("limitResponse.queuing");
  if (type === "Queue") {
    if (queuing === undefined) queuingAt.required("must not be empty if limited.limitResponse.type is Limited");
    else validateQueuing(queuing, queuingAt);
  } else if (type !== "Reject") at.at("limitResponse.type").notSupported(type, ["Queue", "Reject"]);
  else if (queuing !== undefined) queuingAt.forbidden("must be nil if limited.limitResponse.type is not Limited");
}

function validateQueuing({ queues = 0, handSize = 0, queueLengthLimit = 0 }: QueuingConfiguration, at: Problems): void {
  for (const [field, value] of Object.entries({ queues, handSize, queueLengthLimit }))
    if (value <= 0) at.at(field).invalid(value, "must be positive");
  if (queues > queuesMax) at.at("queues").invalid(queues, `must not be greater than ${queuesMax}`);
  if (handSize <= 0) return;
  if (handSize > queues) at.at("handSize").invalid(handSize, `should not be greater than queues (${queues})`);
  else if (Math.ceil(Math.log2(queues) * handSize) > hashBits)
    at.at("handSize").invalid(
      handSize,
      `required entropy bits of deckSize ${queues} and handSize ${handSize} should not be greater than ${hashBits}`,
    );
}
