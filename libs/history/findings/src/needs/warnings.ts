// An object of any kind may tell its trouble only in Events. An Event outlives its problem, so a warning counts only
// while it keeps coming, and while nothing better has been said since.
import { listAt } from "@keelson/api";
import { eventsOf, type Note } from "../cluster/events.ts";
import { displayName, type Found } from "../cluster/object-ref.ts";
import { timeAt, writtenMs } from "../cluster/times.ts";
import { recentErrorMs, warningGapMaxMs } from "../limits.ts";
import { type Context, isYoung, type Rule } from "../rule.ts";
import { toneOf } from "../status/tone.ts";

/** The current warning of an object that does not show in any other way that it works. */
export const warningProblems: Rule = (context, found) => {
  const { ref } = found;
  const warning = currentWarning(context, found);
  if (warning === undefined) return [];
  const { reason, message, firstMs } = warning;
  const words = { summary: `keeps getting the warning ${reason}`, detail: message };
  return [
    {
      ref,
      reason: "WarningRepeated",
      part: reason,
      ...words,
      evidence: [{ source: "event", ref, text: message }],
      sinceMs: firstMs,
    },
  ];
};

/** An object that seems to work is not known to be healthy while a controller keeps warning about it. */
export function doubtWarnings(context: Context, found: Found): void {
  const warning = currentWarning(context, found);
  // The endpoint controllers warn of every conflict that they retry.
  if (warning === undefined || warning.reason.startsWith("FailedToUpdateEndpoint")) return;
  const changedSince = listAt(found.object, "status", "conditions").some(
    (one) => (timeAt(one, "lastTransitionTime") ?? 0) >= (warning.atMs ?? 0),
  );
  if (!changedSince)
    context.doubt(
      found.ref,
      `${displayName(found.ref)} seems to work, and keeps getting a warning: ${warning.message}`,
    );
}

function currentWarning(context: Context, found: Found): Note | undefined {
  const events = eventsOf(context.cluster, found);
  const latest = events.find(({ isWarning, reason }) => isWarning || toneOf(reason) === "good");
  if (latest?.isWarning !== true) return undefined;
  // A message with a request's ID makes a new Event each time.
  const same = events.filter(({ reason }) => reason === latest.reason);
  const { atMs = 0 } = latest;
  const firstMs = same.at(-1)?.firstMs;
  // A controller doubles its pause after each failure, so the next warning is due within the time since the first.
  const gapMs = Math.min(2 * (atMs - (firstMs ?? 0)) + recentErrorMs, warningGapMaxMs);
  const isRepeated = latest.count > 1 || same.length > 1;
  return isRepeated && isYoung(context, atMs, gapMs) && atMs >= (writtenMs(found.object) ?? 0)
    ? { ...latest, firstMs }
    : undefined;
}
