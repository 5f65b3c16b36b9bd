// Times, sizes and counts as text.

const units = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1_000],
] as const;

/** The largest unit, and the next one while the first is below ten: `45s`, `3m 20s`, `12h`. */
export function duration(ms: number): string {
  const index = units.findIndex(([, size]) => ms >= size);
  const [first, second] = [units[index], units[index + 1]];
  if (first === undefined) return "0s";
  const whole = Math.floor(ms / first[1]);
  const rest = second === undefined || whole >= 10 ? 0 : Math.floor((ms % first[1]) / second[1]);
  return `${whole}${first[0]}${rest === 0 ? "" : ` ${rest}${second?.[0]}`}`;
}

export function preciseDuration(ms: number): string {
  return ms < 1_000 ? `${Math.round(ms)} ms` : ms < 10_000 ? `${(ms / 1_000).toFixed(1)} s` : duration(ms);
}

const timeOptions = { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" } as const;
const seconds = new Intl.DateTimeFormat(undefined, timeOptions);
const milliseconds = new Intl.DateTimeFormat(undefined, { ...timeOptions, fractionalSecondDigits: 3 });
const dates = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });

/** In the browser's time zone, with the date unless it is today. */
export function timeOfDay(ms: number, { isPrecise = false } = {}): string {
  const date = dates.format(ms);
  return `${date === dates.format(Date.now()) ? "" : `${date} `}${(isPrecise ? milliseconds : seconds).format(ms)}`;
}

/** A time without a zone is meant as `timeOfDay` shows it, but the server would read it as UTC. */
export function withLocalZone(when: string): string {
  const [, date, time] = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?:\d\d(?::[\d.]+)?)$/.exec(when) ?? [];
  if (time === undefined) return when;
  const minutes = -(date === undefined ? new Date() : new Date(`${date}T${time}`)).getTimezoneOffset();
  const digits = (part: number): string => String(Math.floor(part)).padStart(2, "0");
  return `${when}${minutes < 0 ? "-" : "+"}${digits(Math.abs(minutes) / 60)}:${digits(Math.abs(minutes) % 60)}`;
}

export function bytes(count: number): string {
  const power = Math.max(0, Math.min(4, Math.floor(Math.log2(count) / 10)));
  return `${Number((count / 1024 ** power).toPrecision(3))} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export function cores(count: number): string {
  return count >= 1 ? String(Number(count.toPrecision(3))) : `${Number((count * 1_000).toPrecision(3))}m`;
}

export function number(count: number): string {
  return count.toLocaleString("en");
}

export function plural(count: number, noun: string): string {
  return `${number(count)} ${noun}${count === 1 ? "" : "s"}`;
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
