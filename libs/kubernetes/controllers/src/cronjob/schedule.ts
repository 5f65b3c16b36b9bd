// Computes the times of a cron schedule. If both day fields are restricted, a day matches when either does. Times are
// in the schedule's time zone: a time skipped by daylight saving does not fire that day, and a repeated one fires once.
import { type CronCalendar, formatTime, parseCron, timeZoneProblem } from "@keelson/api";

export type Schedule = Calendar | { readonly everyMs: number };

type Calendar = CronCalendar & { readonly zone: string };

const dayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const minuteMs = 60_000;
/** A schedule that matches no minute in this many days (the 30th of February) never does. */
const horizonDays = 366 * 8;

/** Undefined when the text is not a schedule or the zone is not known. */
export function parseSchedule(text: string, zone = "Etc/UTC"): Schedule | undefined {
  const parsed = parseCron(text);
  if (!parsed.ok) return undefined;
  if ("everyMs" in parsed.times) return parsed.times;
  return timeZoneProblem(zone) === undefined ? { ...parsed.times, zone } : undefined;
}

/** The first scheduled time after `afterMs` (milliseconds since the epoch, UTC); undefined when there is none. */
export function nextTime(schedule: Schedule, afterMs: number): number | undefined {
  if ("everyMs" in schedule) return afterMs + schedule.everyMs;
  const wall = createWallClock(schedule.zone);
  let atMs = Math.floor(afterMs / minuteMs) * minuteMs + minuteMs;
  const endMs = atMs + horizonDays * 86_400_000;
  while (atMs < endMs) {
    const local = wall(atMs);
    if (!schedule.months.has(local.month) || !matchesDay(schedule, local))
      atMs += (24 * 60 - (local.hour * 60 + local.minute)) * minuteMs - overshoot(wall, atMs, local);
    else if (!schedule.hours.has(local.hour)) atMs += (60 - local.minute) * minuteMs;
    else if (!schedule.minutes.has(local.minute)) atMs += minuteMs;
    // A schedule that runs every hour also runs in the repeated hour.
    else if (schedule.hours.size < 24 && isRepeat(wall, atMs, local)) atMs += minuteMs;
    else return atMs;
  }
  return undefined;
}

/** The last scheduled time in (afterMs, untilMs], or undefined. Uses bisection, so the cost stays small. */
export function latestTime(schedule: Schedule, afterMs: number, untilMs: number): number | undefined {
  if ("everyMs" in schedule) {
    const times = Math.floor((untilMs - afterMs) / schedule.everyMs);
    return times < 1 ? undefined : afterMs + times * schedule.everyMs;
  }
  const nextWithin = (ms: number): number | undefined => {
    const atMs = nextTime(schedule, ms);
    return atMs === undefined || atMs > untilMs ? undefined : atMs;
  };
  let latest = nextWithin(afterMs);
  // Invariant: later times may exist after `latest`, but not after `end`.
  for (let end = untilMs; latest !== undefined && end - latest >= minuteMs;) {
    const middle = latest + (end - latest) / 2;
    const later = nextWithin(middle);
    if (later === undefined) end = middle;
    else latest = later;
  }
  return latest;
}

/** Whether more than `count` scheduled times lie in (afterMs, untilMs]. */
export function hasMoreTimes(
  schedule: Schedule,
  span: readonly [afterMs: number, untilMs: number],
  count: number,
): boolean {
  const [afterMs, untilMs] = span;
  let atMs: number | undefined = afterMs;
  for (let i = 0; i <= count && atMs !== undefined; i++) {
    atMs = nextTime(schedule, atMs);
    if (atMs !== undefined && atMs > untilMs) return false;
  }
  return atMs !== undefined;
}

/** RFC 3339 in the schedule's time zone, such as `2026-01-01T03:07:00+05:30`. */
export function formatLocalTime(schedule: Schedule, atMs: number): string {
  if ("everyMs" in schedule) return formatTime(atMs);
  const format = new Intl.DateTimeFormat("en-US", { timeZone: schedule.zone, timeZoneName: "longOffset" });
  const [offset = "", sign, hours = 0, minutes = 0] = /([+-])(\d\d):(\d\d)/.exec(format.format(atMs)) ?? [];
  const offsetMs = (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * minuteMs;
  return offsetMs === 0 ? formatTime(atMs) : formatTime(atMs + offsetMs).replace("Z", offset);
}

type Local = {
  readonly month: number;
  readonly day: number;
  readonly weekday: number;
  readonly hour: number;
  readonly minute: number;
};

/** How far a jump to midnight overshot because of a daylight saving change. */
function overshoot(wall: (ms: number) => Local, atMs: number, local: Local): number {
  const jump = (24 * 60 - (local.hour * 60 + local.minute)) * minuteMs;
  const landed = wall(atMs + jump);
  const overMs = landed.hour < 12 ? (landed.hour * 60 + landed.minute) * minuteMs : 0;
  // Where daylight saving starts at midnight the day begins at 01:00, so going back would land on the previous day.
  return wall(atMs + jump - overMs).day === local.day ? 0 : overMs;
}

/** Whether the same local time occurred an hour earlier, because clocks were set back. */
function isRepeat(wall: (ms: number) => Local, atMs: number, local: Local): boolean {
  const before = wall(atMs - 60 * minuteMs);
  return before.hour === local.hour && before.minute === local.minute && before.day === local.day;
}

function matchesDay({ days, weekdays, anyDay, anyWeekday }: Calendar, { day, weekday }: Local): boolean {
  if (anyDay || anyWeekday) return days.has(day) && weekdays.has(weekday);
  return days.has(day) || weekdays.has(weekday);
}

function createWallClock(zone: string): (ms: number) => Local {
  if (zone === "Etc/UTC" || zone === "UTC") {
    return (ms) => {
      const date = new Date(ms);
      return {
        month: date.getUTCMonth() + 1,
        day: date.getUTCDate(),
        weekday: date.getUTCDay(),
        hour: date.getUTCHours(),
        minute: date.getUTCMinutes(),
      };
    };
  }
  const format = new Intl.DateTimeFormat("en-US", {
    timeZone: zone,
    hourCycle: "h23",
    month: "numeric",
    day: "numeric",
    weekday: "short",
    hour: "numeric",
    minute: "numeric",
  });
  return (ms) => {
    const parts = Object.fromEntries(format.formatToParts(new Date(ms)).map(({ type, value }) => [type, value]));
    const weekday = dayNames.indexOf((parts["weekday"] ?? "").toLowerCase());
    return {
      month: Number(parts["month"]),
      day: Number(parts["day"]),
      weekday,
      hour: Number(parts["hour"]),
      minute: Number(parts["minute"]),
    };
  };
}
