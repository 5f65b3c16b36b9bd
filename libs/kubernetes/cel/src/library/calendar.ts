// The parts of timestamps and durations: `getHours()`, `getDayOfWeek("Europe/Paris")` and so on.
import { timeZonesKeptMax } from "../limits.ts";
import { fail } from "../runtime/failure.ts";
import type { Meter } from "../runtime/meter.ts";
import { type Duration, nanosPerSecond, type Timestamp } from "../runtime/time.ts";
import { member, type Overload } from "./overload.ts";

const dayMillis = 86_400_000;

/** Each reads a date that has been shifted so that its UTC fields show local time. */
const timestampParts: Readonly<Record<string, (date: Date) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDayOfYear: (date) => (date.getTime() - new Date(date).setUTCMonth(0, 1)) / dayMillis,
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDate: (date) => date.getUTCDate(),
  getDayOfWeek: (date) => date.getUTCDay(),
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

const durationUnits: Readonly<Record<string, bigint>> = {
  getHours: 3_600n * nanosPerSecond,
  getMinutes: 60n * nanosPerSecond,
  getSeconds: nanosPerSecond,
  getMilliseconds: 1_000_000n,
};

export function calendar(): readonly Overload[] {
  return [
    ...Object.entries(timestampParts).flatMap(([name, read]) => [
      member(`${name}(timestamp): int`, ({ millis }: Timestamp) => BigInt(read(new Date(millis)))),
      member(`${name}(timestamp, string): int`, ({ millis }: Timestamp, zone: string, meter: Meter) =>
        BigInt(read(new Date(millis + offsetMillis(zone, millis, meter)))),
      ),
    ]),
    ...Object.entries(durationUnits).map(([name, unit]) =>
      member(`${name}(duration): int`, ({ nanos }: Duration) => nanos / unit),
    ),
  ];
}

/** `zone` is an IANA name, or an offset such as `-02:30`. */
function offsetMillis(zone: string, millis: number, meter: Meter): number {
  const offset = zone.includes(":") ? zone : namedOffset(zone, millis, meter);
  const match = /^([+-]?)(\d{1,2}):([0-5]?\d)(?::(\d\d))?$/.exec(offset);
  if (match === null) return fail(`invalid time zone offset: ${zone}`);
  const [, sign, hours, minutes, seconds = "0"] = match;
  return (sign === "-" ? -1_000 : 1_000) * (Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds));
}

const formats = new Map<string, Intl.DateTimeFormat>();

function namedOffset(zone: string, millis: number, meter: Meter): string {
  meter.work(formats.has(zone) ? 200 : 5_000);
  const format = formats.get(zone) ?? loadZone(zone);
  return format.format(millis).split("GMT")[1] || "00:00";
}

function loadZone(zone: string): Intl.DateTimeFormat {
  try {
    const format = new Intl.DateTimeFormat("en-US", { timeZone: zone || "UTC", timeZoneName: "longOffset" });
    if (formats.size >= timeZonesKeptMax) formats.clear();
    formats.set(zone, format);
    return format;
  } catch (error) {
    if (error instanceof RangeError) return fail(`unknown time zone ${zone}`);
    throw error;
  }
}
