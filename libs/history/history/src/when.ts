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

export type When =
  | { readonly kind: "latest" }
  | { readonly kind: "revision"; readonly revision: number }
  | { readonly kind: "tag"; readonly name: string }
  /** A time as the CLI prints it has lost its milliseconds, and stands for its whole second, up to `lastMs`. */
  | { readonly kind: "time"; readonly timeMs: number; readonly lastMs: number };

/** For the message when `parseWhen` returns undefined. */
export const whenForms = "a revision, a time (20:40:05 or 2026-01-31T12:00:00Z), a time ago (10m) or a tag";

export function parseWhen(text: string, nowMs: number): When | undefined {
  if (text.toLowerCase() === "now") return { kind: "latest" };
  // The dashboard prints `#1470`, and blame `~1470`.
  const [, digits] = /^(?:[#~]|revision )?(\d+)$/i.exec(text) ?? [];
  if (digits !== undefined) return { kind: "revision", revision: Number(digits) };
  if (isTagName(text)) return { kind: "tag", name: text };
  const timeMs = parseMoment(text, nowMs);
  if (timeMs === undefined) return undefined;
  const isWholeSecond = /(?:^| )\d\d?:\d\d:\d\d$/.test(text);
  return { kind: "time", timeMs, lastMs: timeMs + (isWholeSecond ? 999 : 0) };
}

/**
 * With `isStart`, a time before the cluster was created means its beginning. Throws AppError `history.compacted` or
 * `history.bad-request`.
 */
export async function resolveWhen(context: WhenContext, text: string, { isStart = false } = {}): Promise<number> {
  const { index, nowMs } = context;
  const when = parseWhen(text, nowMs);
  if (when === undefined) throw new AppError("history.bad-request", `${JSON.stringify(text)} is not ${whenForms}`);
  if (when.kind === "latest") return index.revision;
  if (when.kind === "revision") return keptRevision(index, when.revision);
  if (when.kind === "tag") {
    const tagged = await context.tag(when.name);
    if (tagged === undefined) throw new AppError("history.bad-request", `there is no tag ${JSON.stringify(text)}`);
    return keptRevision(index, tagged);
  }
  // A range includes the changes of a whole second at either end.
  const { timeMs, lastMs } = when;
  const revision =
    index.revisionAt(isStart && lastMs > timeMs ? timeMs - 1 : lastMs) ??
    (isStart && index.isWhole ? Math.max(index.compacted, 1) : undefined);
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

const dayMs = 86_400_000;
/** A time of day that is at most this far ahead is today's: clocks differ. */
const clockSkewMs = 60_000;
const months = ["JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"];

/**
 * Unix milliseconds of a time ago, such as `2d`, `1h 30m ago` or `10 minutes ago`, of a time as ISO 8601, Go, `date` or
 * `kubectl describe` write it, or of the latest occurrence of a time of day. Without a zone it is UTC. Of the names of zones
 * only UTC and GMT count, since the others are not unique.
 */
export function parseMoment(text: string, nowMs: number): number | undefined {
  const agoMs = parseAgo(withShortUnits(text.trim().toLowerCase()));
  if (agoMs !== undefined) return Math.max(0, nowMs - agoMs);
  const [, date, time, hours, minutes = "00"] =
    /^(?:(\d{4}-\d\d-\d\d)(?:[T ](?=\d)|$))?(?:(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?) ?(?:Z|UTC|GMT|([+-]\d\d)(?::?(\d\d))?)?)?$/.exec(
      asIsoTime(text.trim().toUpperCase()),
    ) ?? [];
  if (date === undefined && time === undefined) return undefined;
  const day = date ?? "1970-01-02";
  const zone = hours === undefined ? "Z" : `${hours}:${minutes}`;
  const parsed = Date.parse(`${day}T${(time ?? "00:00").replace(/^\d:/, "0$&")}${zone}`);
  // JavaScript takes February 30 for a day in March.
  if (Number.isNaN(parsed) || !new Date(day).toISOString().startsWith(day)) return undefined;
  return date === undefined ? parsed + Math.floor((nowMs + clockSkewMs - parsed) / dayMs) * dayMs : parsed;
}

/** Rewrites the other forms of a time, which is in upper case. Any other text stays as it is. */
function asIsoTime(text: string): string {
  const dated = (year: string, month: string, day: string): string =>
    `${year}-${String(months.indexOf(month) + 1).padStart(2, "0")}-${day.padStart(2, "0")}`;
  return text
    // Go repeats the offset as a name, and may add its monotonic clock: 2026-01-31 13:00:00 +0100 CET m=+0.01
    .replace(/( [+-]\d{4}) (?:[A-Z]{3,5}|[+-]\d\d(?:\d\d)?)(?: M=[+-][\d.]+)?$/, "$1")
    // RFC 1123: Sat, 31 Jan 2026 12:00:00 +0000
    .replace(/^[A-Z]{3}, (\d\d?) ([A-Z]{3}) (\d{4})/, (_, day, month, year) => dated(year, month, day))
    // The command date: Sat Jan 31 12:00:00 UTC 2026
    .replace(
      /^[A-Z]{3} ([A-Z]{3}) +(\d\d?) (\S+ \S+) (\d{4})$/,
      (_, month, day, time, year) => `${dated(year, month, day)} ${time}`,
    );
}

/** Rewrites `an hour and 10 minutes ago` as `1h10m`. */
function withShortUnits(text: string): string {
  return text
    .replace(/ ago$/, "")
    .replace(/^an? /, "1 ")
    .replaceAll(/(\d) ?(?:(w)eek|(d)ay|(h)(?:ou)?r|(m)in(?:ute)?|(s)ec(?:ond)?)s?(?![a-z])/g, "$1$2$3$4$5$6")
    .replaceAll(/(?<=[a-z]),? (?:and )?/g, "")
    .replace(/^(\d{1,3})w$/, (_, weeks) => `${7 * Number(weeks)}d`);
}

function parseAgo(text: string): number | undefined {
  const [, days, rest = ""] = /^(?:(\d{1,4})d)?([^]*)$/.exec(text) ?? [];
  const restMs = rest === "" && days !== undefined ? 0 : /^\d/.test(rest) ? parseDuration(rest) : undefined;
  return restMs === undefined ? undefined : restMs + Number(days ?? 0) * dayMs;
}
