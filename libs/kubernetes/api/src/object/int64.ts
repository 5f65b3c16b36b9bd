// Integers that a double cannot hold. In decoded JSON an int64 beyond 2^53 is a bigint and every other number is a
// number, so that an integer has one representation.

export const int64Max = 2n ** 63n - 1n;
const int64Min = -(2n ** 63n);

/** The JSON value of an integer. One beyond the int64 range becomes a double, as it does in Go. */
export function integerOf(value: bigint): number | bigint {
  const rounded = Number(value);
  if (Number.isSafeInteger(rounded) || value > int64Max || value < int64Min) return rounded;
  serializeBigInts();
  return value;
}

/** The value of a JSON number literal. */
export function numberOfLiteral(literal: string): number | bigint {
  return /^-?\d{16,19}$/.test(literal) ? integerOf(BigInt(literal)) : Number(literal);
}

/** Like JSON.parse, but every int64 keeps its value. */
export function parseExactJson(text: string): unknown {
  if (!longNumber.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_key, value, { source }) =>
    typeof value === "number" && source !== undefined ? numberOfLiteral(source) : value,
  );
}

/** May also match inside a string, which only costs time. */
const longNumber = /(?:^|[\s:,[])-?\d{16}/;

/**
 * JSON.stringify throws on a bigint unless it has `toJSON`, the language's hook for this purpose. Objects are serialized
 * in too many places, libraries included, to pass a replacer to each. A process that sees no such integer is unchanged.
 */
function serializeBigInts(): void {
  if ("toJSON" in BigInt.prototype) return;
  Object.defineProperty(BigInt.prototype, "toJSON", {
    configurable: true,
    writable: true,
    value(this: bigint): unknown {
      return JSON.rawJSON(this.toString());
    },
  });
}
