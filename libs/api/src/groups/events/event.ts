// The strategy of Event in events.k8s.io.
import type { Event } from "../../gen/events-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, since } from "../../tables/printer.ts";
import { parseTime } from "../../values/time.ts";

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

export const groupedEventStrategy = defineStrategy<Event>({ allowCreateOnUpdate: true, printer: groupedEventPrinter });
