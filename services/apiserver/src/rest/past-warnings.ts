// Says where a list from the history is not exactly what was stored at its revision.
import type { JsonObject, Kind } from "@keelson/api";
import { holdsData, isLease, lostText, refOfKind, whyLost } from "@keelson/history";
import type { Page } from "./read-state.ts";

export function pastWarningsOf(kind: Kind, { objects, revision }: Page): readonly string[] {
  if (isLease(kind) && objects.some((lease) => lease.revision > revision))
    return ["the history keeps few renewals of Leases: a renewTime may be that of a later one"];
  if (!holdsData(refOfKind(kind, "", ""))) return [];
  const reasons = new Set(objects.flatMap(({ transient }) => whyLost(transient as JsonObject) ?? []));
  return Array.from(reasons, (lost) => `some ${kind.resource} show only a name: their contents ${lostText[lost]}`);
}
