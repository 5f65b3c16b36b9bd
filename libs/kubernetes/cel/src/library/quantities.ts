// `quantity("1.5Gi")`: comparison and arithmetic of resource quantities.
import { parseQuantity } from "@keelson/api";
import { fail } from "../runtime/failure.ts";
import { isInt64, Opaque } from "../runtime/value.ts";
import { global, member, type Overload, scans } from "./overload.ts";

const type = "kubernetes.Quantity";
const nano = 1_000_000_000n;
const invalid = "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";

export class Quantity extends Opaque {
  readonly typeName = type;
  /** In billionths. */
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    super();
    this.nanos = nanos;
  }
  get identity(): bigint {
    return this.nanos;
  }
  get sign(): bigint {
    return signOf(this.nanos);
  }
}

export function quantities(): readonly Overload[] {
  const isInteger = ({ nanos }: Quantity): boolean => nanos % nano === 0n && isInt64(nanos / nano);
  return [
    global(`quantity(string): ${type}`, (text: string) => parse(text) ?? fail(invalid), scans(0)),
    global("isQuantity(string): bool", (text: string) => parse(text) !== undefined, scans(0)),
    global(`sign(${type}): int`, ({ sign }: Quantity) => sign),
    member(`isInteger(${type}): bool`, isInteger),
    member(`asInteger(${type}): int`, (one: Quantity) =>
      isInteger(one) ? one.nanos / nano : fail("cannot convert value to integer"),
    ),
    member(`asApproximateFloat(${type}): double`, ({ nanos }: Quantity) => Number(`${nanos}e-9`)),
    member(`compareTo(${type}, ${type}): int`, (a: Quantity, b: Quantity) => signOf(a.nanos - b.nanos)),
    member(`isGreaterThan(${type}, ${type}): bool`, (a: Quantity, b: Quantity) => a.nanos > b.nanos),
    member(`isLessThan(${type}, ${type}): bool`, (a: Quantity, b: Quantity) => a.nanos < b.nanos),
    member(`add(${type}, ${type}): ${type}`, (a: Quantity, b: Quantity) => new Quantity(a.nanos + b.nanos)),
    member(`add(${type}, int): ${type}`, (a: Quantity, b: bigint) => new Quantity(a.nanos + b * nano)),
    member(`sub(${type}, ${type}): ${type}`, (a: Quantity, b: Quantity) => new Quantity(a.nanos - b.nanos)),
    member(`sub(${type}, int): ${type}`, (a: Quantity, b: bigint) => new Quantity(a.nanos - b * nano)),
  ];
}

/** Unlike the quantity of a resource, this one has no upper bound unless it is binary, and may lack its digits. */
export function parse(text: string): Quantity | undefined {
  const [, sign = "", whole = "", fraction = "", suffix = ""] = /^([+-]?)(\d*)(?:\.(\d*))?(.*)$/s.exec(text) ?? [];
  const parsed =
    text === "" || /^[.\d]/.test(suffix) ? undefined : parseQuantity(`${sign}0${whole}.${fraction}${suffix}`);
  if (parsed === undefined) return undefined;
  if (suffix.endsWith("i") || !isCapped(parsed.nanos)) return new Quantity(parsed.nanos);
  const power = /^[eE]./.test(suffix) ? Number(suffix.slice(1)) : 3 * ("num_kMGTPE".indexOf(suffix || "_") - 3);
  return new Quantity(
    (BigInt(sign + whole + fraction) * 10n ** BigInt(Math.max(0, power + 9))) /
      10n ** BigInt(fraction.length + Math.max(0, -power - 9)),
  );
}

function isCapped(nanos: bigint): boolean {
  return (nanos < 0n ? -nanos : nanos) >= (2n ** 63n - 1n) * nano;
}

function signOf(value: bigint): bigint {
  return value > 0n ? 1n : value < 0n ? -1n : 0n;
}
