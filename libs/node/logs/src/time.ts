// Log times are RFC 3339 in UTC with nine decimals, so that they compare as text.
import { parseTime } from "@keelson/api";

export const timeLength = 30;

const rfc3339 = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/;

/** Undefined unless `text` is RFC 3339. */
export function toLogTime(text: string): string | undefined {
  const [, seconds, fraction = "", zone] = rfc3339.exec(text) ?? [];
  if (seconds === undefined) return undefined;
  if (zone === "Z") return `${seconds}.${fraction.padEnd(9, "0")}Z`;
  const ms = parseTime(`${seconds}${zone}`);
  return ms === undefined ? undefined : `${logTimeOf(ms).slice(0, 20)}${fraction.padEnd(9, "0")}Z`;
}

export function logTimeOf(wallMs: number): string {
  return `${new Date(wallMs).toISOString().slice(0, -1)}000000Z`;
}

export function nanosecondAfter(time: string): string {
  const nanoseconds = Number(time.slice(20, 29)) + 1;
  if (nanoseconds < 1e9) return `${time.slice(0, 20)}${String(nanoseconds).padStart(9, "0")}Z`;
  return logTimeOf((parseTime(`${time.slice(0, 19)}Z`) ?? 0) + 1000);
}

/** Nanoseconds since the Unix epoch, in decimal. */
export function unixNanoseconds(time: string): string {
  return `${(parseTime(`${time.slice(0, 19)}Z`) ?? 0) / 1000}${time.slice(20, 29)}`;
}
