// The strategy of Event.
import type { Event } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, since } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";
import { parseTime } from "../../values/time.ts";

const eventPrinter = printer<Event>(
  ["Last Seen", "Type", "Reason", "Object", "Subobject+", "Source+", "Message", "First Seen+", "#Count+", "Name+"],
  (event, nowMs) => {
    const object = event.involvedObject;
    const first = since(parseTime(event.firstTimestamp) === undefined ? event.eventTime : event.firstTimestamp, nowMs);
    const last = parseTime(event.lastTimestamp) === undefined ? first : since(event.lastTimestamp, nowMs);
    const source = [
      event.source?.component || event.reportingComponent || "",
      event.source?.host || event.reportingInstance || "",
    ];
    const kind = (object.kind ?? "").toLowerCase();
    return [
      event.series === undefined ? last : since(event.series.lastObservedTime, nowMs),
      event.type ?? "",
      event.reason ?? "",
      object.name === undefined || object.name === "" ? kind : `${kind}/${object.name}`,
      object.fieldPath ?? "",
      source.filter((part) => part !== "").join(", "),
      (event.message ?? "").trim(),
      first,
      event.series?.count ?? (event.count || 1),
      nameOf(event),
    ];
  },
);

export const eventStrategy = defineStrategy<Event>({
  allowCreateOnUpdate: true,
  validate: validateEvent,
  printer: eventPrinter,
});

function validateEvent(event: Event, problems: Problems): void {
  const namespace = event.involvedObject?.namespace ?? "";
  const own = event.metadata.namespace ?? "";
  if (namespace === "" ? own !== "default" && own !== "kube-system" : namespace !== own)
    problems.at("involvedObject").at("namespace").invalid(namespace, "does not match event.namespace");
}
