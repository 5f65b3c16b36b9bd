// Parses CronJob schedules: five fields with lists, ranges, steps and names, a descriptor such as `@daily`, or `@every
// 5m`. The controller computes the next run.
import { parseDuration } from "@keelson/base";

/** The matching minutes, hours and days, or a fixed interval. */
export type CronTimes = CronCalendar | { readonly everyMs: number };

export type CronCalendar = {
  readonly minutes: ReadonlySet<number>;
  readonly hours: ReadonlySet<number>;
  readonly days: ReadonlySet<number>;
  readonly months: ReadonlySet<number>;
  /** 0 is Sunday. */
  readonly weekdays: ReadonlySet<number>;
  /** True if the field is unrestricted. If both day fields are restricted, either one may match. */
  readonly anyDay: boolean;
  readonly anyWeekday: boolean;
};

export type CronResult =
  | { readonly ok: true; readonly times: CronTimes }
  | { readonly ok: false; readonly problem: string };

const descriptors: Readonly<Record<string, string>> = {
  "@yearly": "0 0 1 1 *",
  "@annually": "0 0 1 1 *",
  "@monthly": "0 0 1 * *",
  "@weekly": "0 0 * * 0",
  "@daily": "0 0 * * *",
  "@midnight": "0 0 * * *",
  "@hourly": "0 * * * *",
};
const months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const days = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

type FieldRange = {
  readonly key: "minutes" | "hours" | "days" | "months" | "weekdays";
  readonly min: number;
  readonly max: number;
  readonly words: readonly string[];
  readonly firstWord: number;
};

const fields: readonly FieldRange[] = [
  { key: "minutes", min: 0, max: 59, words: [], firstWord: 0 },
  { key: "hours", min: 0, max: 23, words: [], firstWord: 0 },
  { key: "days", min: 1, max: 31, words: [], firstWord: 0 },
  { key: "months", min: 1, max: 12, words: months, firstWord: 1 },
  { key: "weekdays", min: 0, max: 6, words: days, firstWord: 0 },
];

const everyMinMs = 1_000;

export function parseCron(schedule: string): CronResult {
  const text = schedule.replace(/^(?:CRON_)?TZ=\S+\s+/, "").trim();
  if (text.startsWith("@every ")) {
    const ms = parseDuration(text.slice(7));
    if (ms === undefined) return no(`failed to parse duration ${text}`);
    // Whole seconds, and one at least, as upstream's library takes it.
    return { ok: true, times: { everyMs: Math.max(everyMinMs, Math.floor(ms / everyMinMs) * everyMinMs) } };
  }
  if (text.startsWith("@") && descriptors[text] === undefined) return no(`unrecognized descriptor: ${text}`);
  const parts = (descriptors[text] ?? text).split(/\s+/).filter((part) => part !== "");
  if (parts.length !== 5) return no(`expected exactly 5 fields, found ${parts.length}: [${parts.join(" ")}]`);
  const isAny = (part: string | undefined): boolean => /^[*?]/.test(part ?? "");
  const calendar = {
    minutes: new Set<number>(),
    hours: new Set<number>(),
    days: new Set<number>(),
    months: new Set<number>(),
    weekdays: new Set<number>(),
    anyDay: isAny(parts[2]),
    anyWeekday: isAny(parts[4]),
  };
  for (const [index, range] of fields.entries())
    for (const item of (parts[index] ?? "").split(",")) {
      const matched = readItem(item, range);
      if (typeof matched === "string") return no(matched);
      for (let value = matched.low; value <= matched.high; value += matched.step) calendar[range.key].add(value);
    }
  return { ok: true, times: calendar };
}

/** What is wrong with a schedule; undefined when nothing is. */
export function cronScheduleProblem(schedule: string): string | undefined {
  const result = parseCron(schedule);
  return result.ok ? undefined : result.problem;
}

/** What is wrong with the name of a time zone. */
export function timeZoneProblem(zone: string): string | undefined {
  if (zone === "") return "timeZone must be nil or non-empty string";
  if (zone.toLowerCase() === "local")
    return "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones";
  try {
    new Intl.DateTimeFormat("en-US", { timeZone: zone }).resolvedOptions();
    return undefined;
  } catch {
    return `unknown time zone ${zone}`; // the only thing the constructor throws for here
  }
}

const no = (problem: string): CronResult => ({ ok: false, problem });

/** What one item of a list matches, or what is wrong with it. */
function readItem(
  text: string,
  range: FieldRange,
): { readonly low: number; readonly high: number; readonly step: number } | string {
  const [span = "", stepText, ...more] = text.split("/");
  if (more.length > 0) return `too many slashes: ${text}`;
  if (stepText !== undefined && !/^[1-9]\d*$/.test(stepText))
    return stepText === "0"
      ? `step of range should be a positive number: ${text}`
      : `failed to parse int from ${stepText}`;
  const step = Number(stepText ?? 1);
  if (span === "*" || span === "?") return { low: range.min, high: range.max, step };
  const bounds = span.split("-");
  if (bounds.length > 2) return `too many hyphens: ${text}`;
  const numbers = bounds.map((bound) => numberOf(bound, range));
  const bad = numbers.indexOf(undefined);
  if (bad >= 0) return `failed to parse int from ${bounds[bad] ?? ""}`;
  // `5/10` goes on to the end.
  const [low = 0, high = stepText === undefined ? low : range.max] = numbers;
  if (low < range.min) return `beginning of range (${low}) below minimum (${range.min}): ${text}`;
  if (high > range.max) return `end of range (${high}) above maximum (${range.max}): ${text}`;
  return low > high ? `beginning of range (${low}) beyond end of range (${high}): ${text}` : { low, high, step };
}

function numberOf(text: string, range: FieldRange): number | undefined {
  if (/^\d+$/.test(text)) return Number(text);
  const word = range.words.indexOf(text.toLowerCase());
  return word < 0 ? undefined : word + range.firstWord;
}
