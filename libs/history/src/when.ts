// Resolves WHEN, a revision, a time, a time ago or a tag, to a revision that is still kept.
import { AppError, parseDuration } from "@keelson/base";
import type { IndexView } from "./revision-index.ts";

export type WhenContext = {
  readonly index: IndexView;
  readonly nowMs: number;
  /** The revision of a tag; undefined if there is no such tag. */
  readonly tag: (name: string) => Promise<number | undefined>;
};

/** A tag starts with a letter, so that it cannot be mistaken for the other forms. */
export function isTagName(name: string): boolean {
  return /^[A-Za-z][\w.-]{0,62}$/.test(name) && name.toLowerCase() !== "now";
}

/**
 * With `isStart`, a time before the cluster was created means its beginning. Throws AppError `history.compacted` or
 * `history.bad-request`.
 */
export async function resolveWhen(context: WhenContext, when: string, { isStart = false } = {}): Promise<number> {
  const { index, nowMs } = context;
  if (when.toLowerCase() === "now") return index.revision;
  if (/^\d+$/.test(when)) return keptRevision(index, Number(when));
  if (isTagName(when)) {
    const tagged = await context.tag(when);
    if (tagged === undefined) throw new AppError("history.bad-request", `there is no tag ${JSON.stringify(when)}`);
    return keptRevision(index, tagged);
  }
  const timeMs = parseMoment(when, nowMs);
  if (timeMs === undefined) {
    const forms = "a revision, a time (2026-01-31T12:00:00Z), a time ago (10m) or a tag";
    throw new AppError("history.bad-request", `${JSON.stringify(when)} is not ${forms}`);
  }
  const revision = index.revisionAt(timeMs) ?? (isStart && index.compacted === 0 ? 1 : undefined);
  if (revision === undefined) throw compacted(index, new Date(timeMs).toISOString());
  return revision;
}

function keptRevision(index: IndexView, revision: number): number {
  if (revision < Math.max(index.compacted, 1)) throw compacted(index, `revision ${revision}`);
  if (revision <= index.revision) return revision;
  throw new AppError("history.bad-request", `there is no revision ${revision} yet: the latest is ${index.revision}`);
}

export function compacted(index: IndexView, what: string): AppError {
  const { oldestTimeMs } = index;
  const time = oldestTimeMs === undefined ? "" : `, of ${new Date(oldestTimeMs).toISOString()}`;
  const oldest = `the oldest kept revision is ${index.compacted + 1}${time}`;
  return new AppError("history.compacted", `history does not go back to ${what}: ${oldest}`);
}

/** Unix milliseconds of a time ago, such as `2d` or `1h30m`, or of an ISO 8601 time. Without a zone it is UTC. */
export function parseMoment(text: string, nowMs: number): number | undefined {
  const [, days = "0", rest = ""] = /^(?:(\d{1,4})d)?([^]*)$/.exec(text.toLowerCase()) ?? [];
  const agoMs = rest === "" && text !== "" ? 0 : /^\d/.test(rest) ? parseDuration(rest) : undefined;
  if (agoMs !== undefined) return Math.max(0, nowMs - agoMs - Number(days) * 86_400_000);
  const [, date, time = "00:00", zone = "Z"] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:\d\d)?)?$/.exec(text.toUpperCase()) ?? [];
  const parsed = date === undefined ? Number.NaN : Date.parse(`${date}T${time}${zone}`);
  return Number.isNaN(parsed) ? undefined : parsed;
}
