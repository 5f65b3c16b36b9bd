// The strategy of Event in events.k8s.io.
import { convertTo } from "../../convert/convert.ts";
import type { Event as CoreEvent } from "../../gen/core-v1.ts";
import type { Event } from "../../gen/events-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, since } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { parseTime } from "../../values/time.ts";
import { validateEvent } from "../core/event.ts";

/** Errors name the fields of the core group's Event, as upstream's do. */
const deprecatedFields = ["count", "firstTimestamp", "lastTimestamp", "source"] as const;
const fixedFields = [
  ...deprecatedFields,
  "action",
  "eventTime",
  "involvedObject",
  "message",
  "reason",
  "related",
  "reportingInstance",
  "type",
] as const;

const groupedEventPrinter = printer<Event>(
  ["Last Seen", "Type", "Reason", "Object", "Subobject+", "Source+", "Message", "First Seen+", "#Count+", "Name+"],
  (event, nowMs) => {
    const object = event.regarding;
    const first = since(
      parseTime(event.deprecatedFirstTimestamp) === undefined ? event.eventTime : event.deprecatedFirstTimestamp,
      nowMs,
    );
    const last =
      parseTime(event.deprecatedLastTimestamp) === undefined ? first : since(event.deprecatedLastTimestamp, nowMs);
    const source = [
      event.deprecatedSource?.component || event.reportingController || "",
      event.deprecatedSource?.host || event.reportingInstance || "",
    ];
    const kind = (object?.kind ?? "").toLowerCase();
    return [
      event.series === undefined ? last : since(event.series.lastObservedTime, nowMs),
      event.type ?? "",
      event.reason ?? "",
      object?.name === undefined ? kind : `${kind}/${object.name}`,
      object?.fieldPath ?? "",
      source.filter((part) => part !== "").join(", "),
      (event.note ?? "").trim(),
      first,
      event.series?.count ?? (event.deprecatedCount || 1),
      nameOf(event),
    ];
  },
);

export const groupedEventStrategy = defineStrategy<Event>({
  allowCreateOnUpdate: true,
  validate(event, problems) {
    validateEvent(coreEventOf(event), "reportingController", problems);
    if (event.series === undefined) return;
    if (event.series.count < 2) problems.at("series.count").invalid("", "should be at least 2");
    if (parseTime(event.series.lastObservedTime) === undefined) problems.at("series.lastObservedTime").required();
  },
  validateCreate: (event, problems) => validateNewEvent(coreEventOf(event), problems),
  validateUpdate(event, old, problems) {
    const [now, was] = [coreEventOf(event), coreEventOf(old)];
    for (const field of fixedFields) problems.at(field).immutable(valueOf(now, field), valueOf(was, field));
    problems.at("reportingController").immutable(event.reportingController ?? "", old.reportingController ?? "");
  },
  printer: groupedEventPrinter,
});

function coreEventOf(event: Event): CoreEvent {
  return convertTo(event, { group: "", version: "v1" }) as CoreEvent;
}

/** Undefined for a zero value, however it is written. */
function valueOf(event: CoreEvent, field: (typeof fixedFields)[number]): unknown {
  const value = event[field] ?? "";
  const isEmptyStruct = typeof value === "object" && field !== "related" && Object.keys(value).length === 0;
  return value === "" || isEmptyStruct ? undefined : value;
}

function validateNewEvent(event: CoreEvent, problems: Problems): void {
  if (parseTime(event.eventTime) === undefined) problems.at("eventTime").required();
  if (event.type !== "Normal" && event.type !== "Warning")
    problems.at("type").invalid("", `has invalid value: ${event.type ?? ""}`);
  for (const field of deprecatedFields)
    if (valueOf(event, field) !== undefined) problems.at(field).invalid("", "needs to be unset");
}
