// RFC 3339 times as the API writes them: seconds for Time, microseconds for MicroTime, always UTC. Pure arithmetic
// on milliseconds since the epoch; no clock is read here.

const pattern = /^(\d{4})-(\d\d)-(\d\d)[Tt](\d\d):(\d\d):(\d\d)(?:[.,](\d{1,9})\d*)?([Zz]|[+-]\d\d:\d\d)$/;
const secondsOf400Years = 146_097 * 86_400;

/** A time as seconds since the epoch plus nanoseconds. */
export type Instant = { readonly seconds: number; readonly nanos: number };

/** Caches the last result, because consecutive timestamps are often equal. */
const lastParsed: { text: string; instant: Instant | undefined } = { text: "", instant: undefined };

/** Parses RFC 3339; undefined when the text or the date is not valid. */
export function parseInstant(text: string): Instant | undefined {
  if (text !== lastParsed.text) {
    lastParsed.instant = instantOf(text);
    lastParsed.text = text;
  }
  return lastParsed.instant;
}

function instantOf(text: string): Instant | undefined {
  const match = pattern.exec(text);
  if (match === null) return undefined;
  const part = (group: number): number => Number(match[group]);
  const [year, month, day, hour, minute, second] = [part(1), part(2), part(3), part(4), part(5), part(6)];
  if (month < 1 || month > 12 || day < 1 || day > daysIn(year, month) || hour > 23 || minute > 59 || second > 59)
    return undefined;
  const zone = match[8] as string;
  const offset =
    zone.length === 1 ? 0 : Number(`${zone.charAt(0)}1`) * (Number(zone.slice(1, 3)) * 60 + Number(zone.slice(4, 6)));
  // Date.UTC maps years below 100 to the 1900s, so shift by one 400-year calendar cycle.
  const seconds = Date.UTC(year + 400, month - 1, day, hour, minute - offset, second) / 1000 - secondsOf400Years;
  return { seconds, nanos: match[7] === undefined ? 0 : Number(match[7].padEnd(9, "0")) };
}

function daysIn(year: number, month: number): number {
  if (month === 2) return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0) ? 29 : 28;
  return [4, 6, 9, 11].includes(month) ? 30 : 31;
}

/** Milliseconds since the epoch of an RFC 3339 text; undefined when absent or not valid. */
export function parseTime(text: string | null | undefined): number | undefined {
  const instant = typeof text === "string" ? parseInstant(text) : undefined;
  return instant === undefined ? undefined : instant.seconds * 1000 + Math.floor(instant.nanos / 1_000_000);
}

/** The last second that RFC 3339 can represent. */
const lastMs = Date.UTC(9999, 11, 31, 23, 59, 59);

/** Caches the last formatted second, which is usually also the next one. */
const latest = { seconds: 0, text: "1970-01-01T00:00:00Z" };

/**
 * The format of Time fields, `2006-01-02T15:04:05Z`. Fractions are truncated, and times are capped at the end of 9999.
 */
export function formatTime(ms: number): string {
  const seconds = Math.floor(Math.min(ms, lastMs) / 1000);
  if (seconds === latest.seconds) return latest.text;
  const text = `${new Date(seconds * 1000).toISOString().slice(0, 19)}Z`;
  return Object.assign(latest, { seconds, text }).text;
}

/** `2006-01-02T15:04:05.000000Z`: how MicroTime fields are written. */
export function formatMicroTime(ms: number): string {
  const micros = Math.round((ms - Math.floor(ms)) * 1000);
  return `${new Date(Math.floor(ms)).toISOString().slice(0, 23)}${String(micros).padStart(3, "0")}Z`;
}

/** Canonical text of a Time field. */
export function canonicalTime(text: string): string | undefined {
  if (text === latest.text) return text;
  const instant = parseInstant(text);
  if (instant === undefined) return undefined;
  const isCanonical = text.length === 20 && text[10] === "T" && text[19] === "Z";
  return isCanonical ? text : formatTime(instant.seconds * 1000);
}

/** Canonical text of a MicroTime field. */
export function canonicalMicroTime(text: string): string | undefined {
  const instant = parseInstant(text);
  return instant === undefined ? undefined : formatInstantMicro(instant);
}

/** MicroTime text of an instant; nanoseconds are cut off. */
export function formatInstantMicro(instant: Instant): string {
  const base = new Date(instant.seconds * 1000).toISOString().slice(0, 19);
  return `${base}.${String(Math.floor(instant.nanos / 1000)).padStart(6, "0")}Z`;
}
