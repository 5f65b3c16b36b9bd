// `semver("1.2.3")` and its order (semver.org 2.0.0). With `true` as second argument, `v1.2` is accepted too.
import { fail } from "../runtime/failure.ts";
import { isUint64, Opaque } from "../runtime/value.ts";
import { global, member, type Overload, scans } from "./overload.ts";

const type = "kubernetes.Semver";

class Version extends Opaque {
  readonly typeName = type;
  readonly numbers: readonly bigint[];
  readonly prerelease: readonly string[];
  constructor(numbers: readonly bigint[], prerelease: readonly string[]) {
    super();
    this.numbers = numbers;
    this.prerelease = prerelease;
  }
  get identity(): string {
    return [...this.numbers, ...this.prerelease].join(".");
  }
}

export function semver(): readonly Overload[] {
  const get = (text: string, loose: boolean): Version =>
    parse(text, loose) ?? fail(`invalid semantic version: ${JSON.stringify(text)}`);
  return [
    global(`semver(string): ${type}`, (text: string) => get(text, false), scans(0)),
    global(`semver(string, bool): ${type}`, get, scans(0)),
    global("isSemver(string): bool", (text: string) => parse(text, false) !== undefined, scans(0)),
    global(
      "isSemver(string, bool): bool",
      (text: string, loose: boolean) => parse(text, loose) !== undefined,
      scans(0),
    ),
    ...["major", "minor", "patch"].map((name, index) =>
      member(`${name}(${type}): int`, ({ numbers }: Version) => BigInt.asIntN(64, numbers[index] ?? 0n)),
    ),
    member(`compareTo(${type}, ${type}): int`, (a: Version, b: Version) => BigInt(compare(a, b))),
    member(`isGreaterThan(${type}, ${type}): bool`, (a: Version, b: Version) => compare(a, b) > 0),
    member(`isLessThan(${type}, ${type}): bool`, (a: Version, b: Version) => compare(a, b) < 0),
  ];
}

export function parse(text: string, loose: boolean): Version | undefined {
  const match = /^(\d+)\.(\d+)\.(\d+)(?:-([\dA-Za-z.-]+))?(?:\+([\dA-Za-z.-]+))?$/.exec(
    loose ? normalized(text) : text,
  );
  if (match === null) return undefined;
  const [numbers, prerelease, build] = [match.slice(1, 4), match[4]?.split(".") ?? [], match[5]?.split(".") ?? []];
  const isValid = (part: string): boolean =>
    /\D/.test(part) || (/^(?:0|[1-9]\d{0,19})$/.test(part) && isUint64(BigInt(part)));
  if (![...numbers, ...prerelease].every(isValid) || build.includes("")) return undefined;
  return new Version(numbers.map(BigInt), prerelease);
}

/** Without the leading v and leading zeros. Missing numbers are added if nothing follows them. */
function normalized(text: string): string {
  const [, numbers = "", rest = ""] = /^v?([\d.]*)(.*)$/s.exec(text) ?? [];
  const parts = numbers.split(".").map((part) => part.replace(/^0+(?=\d)/, ""));
  while (parts.length < 3 && rest === "") parts.push("0");
  return parts.join(".") + rest;
}

function compare(a: Version, b: Version): number {
  for (const [index, number] of a.numbers.entries()) {
    const other = b.numbers[index] ?? 0n;
    if (number !== other) return number < other ? -1 : 1;
  }
  if (a.prerelease.length === 0 || b.prerelease.length === 0)
    return Math.sign(b.prerelease.length - a.prerelease.length);
  for (const [index, part] of a.prerelease.entries()) {
    const other = b.prerelease[index];
    if (other === undefined) return 1;
    if (part !== other) return comparePart(part, other);
  }
  return a.prerelease.length === b.prerelease.length ? 0 : -1;
}

/** Numbers come before words. */
function comparePart(a: string, b: string): number {
  const [isA, isB] = [/^\d+$/.test(a), /^\d+$/.test(b)];
  if (isA && isB) return BigInt(a) < BigInt(b) ? -1 : 1;
  return isA === isB ? (a < b ? -1 : 1) : isA ? -1 : 1;
}
