// What the cluster did by itself during an incident, from the Events that the history keeps.
import type { Incident } from "@keelson/findings/problems";
import type { PastEvent } from "@keelson/history";
import type { HistoryClient } from "@keelson/history/client";
import type { AffectedWorkload } from "./affected.ts";
import { actionsShownMax, afterIncidentMs, beforeIncidentMs, eventsReadMax, reactionMsMax } from "./limits.ts";

/** Events with one reason about objects of one kind. The text is that of the first. */
export type Action = { readonly atMs: number; readonly text: string; readonly count: number };

/** The reasons of the Events with which the control plane reports what it has done about a failure. */
const actionReasons: ReadonlySet<string> = new Set([
  "FailoverWithheld",
  "FencePaused",
  "FloatingIPAcquired",
  "FloatingIPReleased",
  "LeaseReleased",
  "NodeFenced",
  "NodeLost",
  "StoreMemberRepaired",
  "TaintManagerEviction",
]);

/** Oldest first. Throws ApiError if the history does not answer. */
export async function readActions(
  history: HistoryClient,
  { startMs, endMs }: Incident,
  { workloads, nowMs }: { readonly workloads: readonly AffectedWorkload[]; readonly nowMs: number },
): Promise<readonly Action[]> {
  const revisionAt = async (when: string, start: boolean): Promise<number> =>
    (await history.get<{ revision: number }>(`revisions/${when}`, { start })).revision;
  const untilMs = Math.min((endMs ?? Infinity) + afterIncidentMs, startMs + reactionMsMax);
  const since = await revisionAt(new Date(startMs - beforeIncidentMs).toISOString(), true);
  const until = await revisionAt(untilMs < nowMs ? new Date(untilMs).toISOString() : "now", false);
  const events: PastEvent[] = [];
  let count = 0;
  for await (const event of history.items<PastEvent>("events", { since, until, limit: 500 })) {
    if (actionReasons.has(event.reason) || isReplacement(event, workloads)) events.push(event);
    if (++count === eventsReadMax) break;
  }
  const ordered = events.toReversed();
  const alike = Map.groupBy(ordered, ({ reason, object }) => `${reason} ${object.split("/")[0]}`);
  return [...alike.values()]
    .slice(0, actionsShownMax)
    .flatMap(([first, ...others]) =>
      first === undefined
        ? []
        : { atMs: first.atMs, text: `${first.object}: ${first.message}`, count: 1 + others.length },
    );
}

function isReplacement({ reason, namespace, object }: PastEvent, workloads: readonly AffectedWorkload[]): boolean {
  const [, name = ""] = object.split("/");
  const isOwn = ({ ref }: AffectedWorkload): boolean =>
    ref.namespace === namespace && (name === ref.name || name.replace(/-[^-]+$/, "") === ref.name);
  return reason === "SuccessfulCreate" && workloads.some(isOwn);
}
