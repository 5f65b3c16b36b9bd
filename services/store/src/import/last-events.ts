// The events of the revision at which the members switch. Every member must record the same ones, but they can be
// larger than any message, and a member that began after a compaction knows less of them than one that saw them happen.
// So each member reports how much it knows, and all of them record only what all know.
import type { mvccpb } from "@keelson/wire";

/** In ascending order. */
const details = ["none", "without-previous", "whole"] as const;

export type EventDetail = (typeof details)[number];

export function detailOf(events: readonly mvccpb.Event[]): EventDetail {
  if (events.length === 0) return "none";
  const isWhole = events.every(({ kv, prevKv }) => kv?.version === 1 || prevKv !== undefined);
  return isWhole ? "whole" : "without-previous";
}

export function leastDetail(known: readonly EventDetail[]): EventDetail {
  return details.find((detail) => known.includes(detail)) ?? "none";
}

export function reduceTo(detail: EventDetail, events: readonly mvccpb.Event[]): readonly mvccpb.Event[] {
  if (detail === "none") return [];
  return detail === "whole" ? events : events.map((event) => ({ ...event, prevKv: undefined }));
}
