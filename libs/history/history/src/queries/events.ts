// `keelson events`: searches the Events of the whole history, including those that have expired.
import { fieldAt, textAt } from "@keelson/api";
import { isResource } from "@keelson/findings/object-ref";
import type { LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { fillPage, type Page } from "./page.ts";
import type { Range, Scope } from "./scope.ts";

export type EventQuery = Scope &
  Range & {
    /** Text in the type, reason, object or message, in any letter case; empty for all. */
    readonly text: string;
    readonly limit: number;
  };

export type PastEvent = {
  readonly revision: number;
  readonly atMs: number;
  readonly namespace: string;
  /** `pod/web-1`. */
  readonly object: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly count: number;
};

/** Newest first. An Event that repeated is listed once for each time that it was written. */
export function searchEvents(reader: Reader, query: EventQuery): Promise<Page<PastEvent>> {
  const { object } = query;
  const kind = object && reader.kinds.preferred(object.group, object.resource)?.kind.toLowerCase();
  const text = query.text.toLowerCase();
  const rows = reader.index.backward(query.until, query.after);
  return fillPage(reader, { rows, isWanted: (row) => isCandidate(query, row), limit: query.limit }, async (loaded) => {
    const event = eventOf(loaded);
    const [subject, name] = event.object.split("/");
    if (object !== undefined && (subject !== (kind ?? subject) || (object.name !== "" && name !== object.name)))
      return undefined;
    const matches = [event.type, event.reason, event.object, event.message].join("\n").toLowerCase().includes(text);
    return matches ? event : undefined;
  });
}

/** Recorders name an Event after its object, which saves reading the others. */
function isCandidate({ object, namespace }: Scope, { ref, type }: Row): boolean {
  if (type === "delete" || !isResource(ref, "events")) return false;
  const wanted = object?.namespace ?? namespace;
  return (wanted === "" || ref.namespace === wanted) && ref.name.startsWith(object?.name ?? "");
}

function eventOf({ row, after }: LoadedChange): PastEvent {
  const subject = fieldAt(after, "involvedObject");
  return {
    revision: row.revision,
    atMs: row.timeMs,
    namespace: row.ref.namespace,
    object: `${textAt(subject, "kind").toLowerCase()}/${textAt(subject, "name")}`,
    type: textAt(after, "type"),
    reason: textAt(after, "reason"),
    message: textAt(after, "message"),
    count: Number(textAt(after, "series", "count") || textAt(after, "count") || 1),
  };
}
