// The strategy of Event.
import type { Event } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, since } from "../../tables/printer.ts";
import { labelKeyProblems, pathSegmentProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { byteLength } from "../../values/byte-length.ts";
import { parseTime } from "../../values/time.ts";

const textBytesMax = { reportingInstance: 128, action: 128, reason: 128, message: 1024 } as const;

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
  nameProblems: pathSegmentProblems,
  validate: (event, problems) => validateEvent(event, "reportingComponent", problems),
  printer: eventPrinter,
});

/** An event with `eventTime` has the stricter rules of events.k8s.io. `reporter` is that API's name for the component. */
export function validateEvent(event: Event, reporter: string, problems: Problems): void {
  const { namespace = "" } = event.involvedObject ?? {};
  const own = event.metadata.namespace ?? "";
  const isTimed = parseTime(event.eventTime) !== undefined;
  const isInPlace =
    namespace === "" ? own === "default" || (isTimed && own === "kube-system") : isTimed || namespace === own;
  if (!isInPlace) problems.at("involvedObject.namespace").invalid(namespace, "does not match event.namespace");
  if (!isTimed) return;
  problems.at(reporter).requiredText(event.reportingComponent);
  problems.at(reporter).optionalText(event.reportingComponent ?? "", labelKeyProblems);
  for (const field of ["reportingInstance", "action", "reason", "message"] as const) {
    if (field !== "message") problems.at(field).requiredText(event[field]);
    if (byteLength(event[field] ?? "") > textBytesMax[field])
      problems.at(field).invalid("", `can have at most ${textBytesMax[field]} characters`);
  }
}
