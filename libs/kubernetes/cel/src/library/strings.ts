// String functions: those of the standard library, and version 2 of cel-go's extension. Positions count code points.
import { type CallEstimate, type Operand, scanCost, type Size, sum, upTo } from "../cost/size.ts";
import { fail } from "../runtime/failure.ts";
import type { Meter } from "../runtime/meter.ts";
import { codePointsOf, requireLength, sliceOf } from "../runtime/text.ts";
import type { Value } from "../runtime/value.ts";
import { type Costs, global, member, type Overload, scans } from "./overload.ts";
import { formatString } from "./string-format.ts";

const keepsSize = scans(0, { size: (size: Size) => size });
const searches: Costs = { ...scans(0), cost: (text: string) => Math.trunc(text.length * 0.1) };
const replaces: Costs = { ...scans(0, { passes: 2 }), estimate: estimateReplace };
const splits: Costs = { ...scans(0, { passes: 2 }), estimate: estimateSplit };
const joins: Costs = { cost: () => 0, estimate: estimateJoin };

export function strings(): readonly Overload[] {
  return [
    member("contains(string, string): bool", (text: string, part: string) => text.includes(part), {
      cost: (text: string, part: string) => scanCost(text.length) * scanCost(part.length),
      estimate: (text, part) => ({ cost: scanCost(text.size.max) * scanCost(part.size.max) }),
    }),
    member("startsWith(string, string): bool", (text: string, part: string) => text.startsWith(part), scans(1)),
    member("endsWith(string, string): bool", (text: string, part: string) => text.endsWith(part), scans(1)),
    member("charAt(string, int): string", (text: string, at: bigint) => {
      const points = codePointsOf(text);
      return points[position(at, points.length)] ?? "";
    }),
    member("indexOf(string, string): int", (text: string, part: string) => indexOf(text, part, 0n), searches),
    member("indexOf(string, string, int): int", indexOf, searches),
    member(
      "lastIndexOf(string, string): int",
      (text: string, part: string) => pointIndex(text, text.lastIndexOf(part)),
      searches,
    ),
    member("lastIndexOf(string, string, int): int", lastIndexOf, searches),
    member(
      "lowerAscii(string): string",
      (text: string) => text.replaceAll(/[A-Z]+/g, (run) => run.toLowerCase()),
      keepsSize,
    ),
    member(
      "upperAscii(string): string",
      (text: string) => text.replaceAll(/[a-z]+/g, (run) => run.toUpperCase()),
      keepsSize,
    ),
    member("trim(string): string", trim, keepsSize),
    member(
      "substring(string, int): string",
      (text: string, from: bigint) => substring(text, from, undefined),
      keepsSize,
    ),
    member("substring(string, int, int): string", substring, keepsSize),
    member(
      "replace(string, string, string): string",
      (text: string, old: string, by: string, meter: Meter) => replace(text, old, by, -1n, meter),
      replaces,
    ),
    member("replace(string, string, string, int): string", replace, replaces),
    member("split(string, string): list<string>", (text: string, by: string) => split(text, by, -1n), splits),
    member("split(string, string, int): list<string>", split, splits),
    member("join(list<string>): string", (list: readonly Value[], meter: Meter) => join(list, "", meter), joins),
    member("join(list<string>, string): string", join, joins),
    member("format(string, list<dyn>): string", formatString, scans(0)),
    global("strings.quote(string): string", quote, scans(0, { size: ({ max }) => upTo(2 * max + 2) })),
    global(
      "jsonpatch.escapeKey(string): string",
      (key: string) => key.replaceAll("~", "~0").replaceAll("/", "~1"),
      keepsSize,
    ),
  ];
}

function position(at: bigint, length: number): number {
  return at < 0n || at > length ? fail(`index out of range: ${at}`) : Number(at);
}

/** Converts an index in UTF-16 units, or -1. */
function pointIndex(text: string, unitIndex: number): bigint {
  return BigInt(unitIndex < 0 ? -1 : codePointsOf(text.slice(0, unitIndex)).length);
}

/** Converts an index in code points; one past the end stands for the end. */
function unitIndex(text: string, at: bigint): number {
  return at < 0n ? fail(`index out of range: ${at}`) : sliceOf(codePointsOf(text), 0, Number(at)).length;
}

function indexOf(text: string, part: string, from: bigint): bigint {
  return pointIndex(text, text.indexOf(part, unitIndex(text, from)));
}

function lastIndexOf(text: string, part: string, from: bigint): bigint {
  const at = unitIndex(text, from);
  return part !== "" && at >= text.length ? -1n : pointIndex(text, text.lastIndexOf(part, at));
}

/** Unicode's white space, which is not JavaScript's. */
function trim(text: string): string {
  const isSpace = (index: number): boolean => /\p{White_Space}/u.test(text.charAt(index));
  let [from, to] = [0, text.length];
  while (from < to && isSpace(from)) from++;
  while (from < to && isSpace(to - 1)) to--;
  return text.slice(from, to);
}

function substring(text: string, from: bigint, to: bigint | undefined): string {
  if (to !== undefined && from > to) fail(`invalid substring range. start: ${from}, end: ${to}`);
  const points = codePointsOf(text);
  return sliceOf(points, position(from, points.length), to === undefined ? undefined : position(to, points.length));
}

/** A negative `limit` is none. */
function split(text: string, separator: string, limit: bigint): readonly string[] {
  if (limit === 0n) return [];
  const parts = separator === "" ? Array.from(text) : text.split(separator);
  if (limit < 0n || limit >= parts.length) return parts;
  const kept = Number(limit) - 1;
  return [...parts.slice(0, kept), parts.slice(kept).join(separator)];
}

function replace(text: string, old: string, by: string, limit: bigint, meter: Meter): string {
  const parts = old === "" ? ["", ...Array.from(text), ""] : text.split(old);
  const count = limit < 0n ? parts.length - 1 : Math.min(parts.length - 1, Number(limit));
  const length = text.length + count * (by.length - old.length);
  requireLength(length);
  meter.work(length);
  return [parts.slice(0, count + 1).join(by), ...parts.slice(count + 1)].join(old);
}

function join(list: readonly Value[], separator: string, meter: Meter): string {
  const parts = list.map((item) => (typeof item === "string" ? item : fail("join: invalid input")));
  const length = parts.reduce((total, part) => total + part.length, Math.max(0, parts.length - 1) * separator.length);
  meter.work(parts.length);
  meter.spend(scanCost(2 * length));
  return parts.join(separator);
}

const escapes: ReadonlyMap<string, string> = new Map(
  Array.from('\x07\b\f\n\r\t\v\\"', (character, index) => [character, `\\${'abfnrtv\\"'.charAt(index)}`]),
);

function quote(text: string): string {
  return `"${text.replaceAll(/[\p{Cc}\\"]/gu, (character) => escapes.get(character) ?? character)}"`;
}

function estimateReplace({ size: text }: Operand, { size: old }: Operand, { size: by }: Operand): CallEstimate {
  const cost = scanCost(2 * text.max);
  if (old.min === 0) return { cost, size: upTo((text.max + 1) * by.max + text.max) };
  return { cost, size: upTo(by.max <= old.min ? text.max : Math.ceil(text.max / old.min) * by.max) };
}

function estimateSplit({ size }: Operand, _: Operand, limit?: Operand): CallEstimate {
  const count = typeof limit?.literal === "bigint" ? Number(BigInt.asUintN(64, limit.literal)) : size.max;
  return { cost: scanCost(2 * size.max), size: upTo(count) };
}

function estimateJoin(list: Operand, separator?: Operand): CallEstimate {
  const items = upTo(list.type.kind === "list" ? list.size.max * list.itemSize.max : 0);
  const size = sum(items, upTo(Math.max(0, list.size.max - 1) * (separator?.size.max ?? 0)));
  return { cost: scanCost(size.max), size };
}
