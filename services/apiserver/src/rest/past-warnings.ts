// Says where a list from the history is not exactly what was stored at its revision.
import type { Kind } from "@keelson/api";
import { isLease, lostText } from "@keelson/history";
import type { Page } from "./read-state.ts";

export function pastWarningsOf(kind: Kind, { objects, revision, lost }: Page): readonly string[] {
  if (isLease(kind) && objects.some((lease) => lease.revision > revision))
    return ["the history keeps few renewals of Leases: a renewTime may be that of a later one"];
  return Array.from(
    lost ?? [],
    (why) => `some ${kind.resource} show only a name, or are not selected: their contents ${lostText[why]}`,
  );
}
