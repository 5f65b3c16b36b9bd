// Durations and timestamps with nanosecond precision, and their text forms.
import { fail } from "./failure.ts";
import { isInt64, Opaque } from "./value.ts";

export const nanosPerSecond = 1_000_000_000n;
const nanosPerMilli = 1_000_000n;
/** The years 1 to 9999. */
const [secondsMin, secondsMax] = [-62_135_596_800n, 253_402_300_799n];

export class Duration extends Opaque {
  readonly typeName = "google.protobuf.Duration";
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    super();
    this.nanos = isInt64(nanos) ? nanos : fail("integer overflow");
  }
  get identity(): bigint {
    return this.nanos;
  }
  /** In seconds: `5400s`. */
  override toString(): string {
    const size = this.nanos < 0n ? -this.nanos : this.nanos;
    return `${this.nanos < 0n ? "-" : ""}${size / nanosPerSecond}${fractionText(size % nanosPerSecond)}s`;
  }
}

export class Timestamp extends Opaque {
  readonly typeName = "google.protobuf.Timestamp";
  /** Since the Unix epoch. */
  readonly nanos: bigint;
  /** The offset from UTC that the timestamp was written with, and is printed with. */
  readonly offsetMinutes: number;
  constructor(nanos: bigint, offsetMinutes = 0) {
    super();
    this.nanos = isInRange(nanos) ? nanos : fail("timestamp overflow");
    this.offsetMinutes = offsetMinutes;
  }
  get identity(): bigint {
    return this.nanos;
  }
  get seconds(): bigint {
    return divideDown(this.nanos, nanosPerSecond);
  }
  get millis(): number {
    return Number(divideDown(this.nanos, nanosPerMilli));
  }
  /** RFC 3339. */
  override toString(): string {
    const local = new Date(this.millis + this.offsetMinutes * 60_000).toISOString().slice(0, -5);
    const offset = new Date(Math.abs(this.offsetMinutes) * 60_000).toISOString().slice(11, 16);
    const zone = this.offsetMinutes === 0 ? "Z" : `${this.offsetMinutes < 0 ? "-" : "+"}${offset}`;
    return local + fractionText(this.nanos - this.seconds * nanosPerSecond) + zone;
  }
}

function isInRange(nanos: bigint): boolean {
  return nanos >= secondsMin * nanosPerSecond && nanos < (secondsMax + 1n) * nanosPerSecond;
}

function divideDown(value: bigint, divisor: bigint): bigint {
  return value / divisor - (value % divisor < 0n ? 1n : 0n);
}

function fractionText(nanos: bigint): string {
  return nanos === 0n ? "" : `.${String(nanos).padStart(9, "0").replace(/0+$/, "")}`;
}

/** Reads RFC 3339. */
export function parseTimestamp(text: string): Timestamp | undefined {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:[.,](\d+))?(?:Z|([+-])([01]\d|2[0-4]):([0-5]\d))$/.exec(text);
  if (match === null) return undefined;
  const [, local = "", fraction = "", sign, hours = "0", minutes = "0"] = match;
  const millis = Date.parse(`${local}Z`);
  // Date.parse carries a day that the month does not have into the next month.
  if (Number.isNaN(millis) || !new Date(millis).toISOString().startsWith(local)) return undefined;
  const offset = (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
  const nanos = BigInt(millis - offset * 60_000) * nanosPerMilli + BigInt(fraction.slice(0, 9).padEnd(9, "0"));
  return isInRange(nanos) ? new Timestamp(nanos, offset) : undefined;
}

const hour = 3_600n * nanosPerSecond;

/** `long` is the prefix of the spelled-out name. Go itself knows only the `go` names. */
const units = [
  { nanos: 1n, go: ["ns"], short: [], long: "nano" },
  { nanos: 1_000n, go: ["us", "µs", "μs"], short: [], long: "micro" },
  { nanos: nanosPerMilli, go: ["ms"], short: [], long: "milli" },
  { nanos: nanosPerSecond, go: ["s"], short: [], long: "sec" },
  { nanos: 60n * nanosPerSecond, go: ["m"], short: [], long: "min" },
  { nanos: hour, go: ["h"], short: ["hr"], long: "hour" },
  { nanos: 24n * hour, go: [], short: ["d"], long: "day" },
  { nanos: 7n * 24n * hour, go: [], short: ["w", "wk"], long: "week" },
] as readonly { nanos: bigint; go: readonly string[]; short: readonly string[]; long: string }[];

/** Digits of a number that can still matter to a duration. */
const digitsMax = 20;

/** Reads `1h30m` and `-1.5s`, as Go's `time.ParseDuration` does. */
export function parseGoDuration(text: string): Duration | undefined {
  const body = text.replace(/^[+-]/, "");
  if (body === "0") return new Duration(0n);
  const term = /(\d*)(?:\.(\d*))?([^\d.]+)/y;
  let total = 0n;
  do {
    const [, digits = "", decimals = "", name = ""] = term.exec(body) ?? [];
    const unit = units.find(({ go }) => go.includes(name));
    const [whole, fraction] = [digits.replace(/^0+/, ""), decimals.slice(0, digitsMax)];
    if (unit === undefined || digits + decimals === "" || whole.length > digitsMax) return undefined;
    total += (BigInt(whole + fraction) * unit.nanos) / 10n ** BigInt(fraction.length);
  } while (term.lastIndex < body.length);
  const nanos = text.startsWith("-") ? -total : total;
  return isInt64(nanos) ? new Duration(nanos) : undefined;
}

/** Reads OpenAPI's format `duration`: Go's syntax, or any text with terms such as `3 weeks` or `2d` in it. */
export function parseSchemaDuration(text: string): Duration | undefined {
  const exact = parseGoDuration(text);
  if (exact !== undefined) return exact;
  let total: bigint | undefined;
  for (const [, digits = "", written = ""] of text.matchAll(/(?<!\d)(\d+)\s*([A-Za-zµ]+)/g)) {
    if (digits.length > digitsMax || !isInt64(BigInt(digits))) return undefined;
    const name = written.toLowerCase();
    const unit = units.find(
      ({ go, short, long }) => go.includes(name) || short.includes(name) || name.startsWith(long),
    );
    if (unit !== undefined) total = (total ?? 0n) + BigInt(digits) * unit.nanos;
  }
  return total === undefined ? undefined : new Duration(BigInt.asIntN(64, total));
}
