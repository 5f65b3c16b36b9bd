// The cells of the API server's tables: their text, the time that one stands for, and their order. Pure.
import { type JsonValue, parseQuantity, textAt } from "@keelson/api";

/** Built-in columns that show an age, although their type is `string`. */
const ageColumns: ReadonlySet<string> = new Set(["Last Seen", "First Seen", "Last Schedule"]);

const unitMs = { y: 365 * 86_400_000, d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 } as const;

/** A time relative to the request, as in `3 (5m ago)`, would not stay true. */
export function textOfCell(cell: JsonValue): string {
  return typeof cell === "boolean" ? String(cell) : textAt(cell).replace(/ \(\w+ ago\)$/, "");
}

export function isAgeColumn(definition: JsonValue): boolean {
  const name = textAt(definition, "name");
  return name !== "Age" && (textAt(definition, "type") === "date" || ageColumns.has(name));
}

/** The milliseconds of a duration as kubectl prints it, such as `3m20s`. Undefined for any other text. */
export function parseAge(text: string): number | undefined {
  if (!/^(?:\d+[ydhms]){1,2}$/.test(text)) return undefined;
  return [...text.matchAll(/(\d+)(\D)/g)].reduce(
    (sum, [, count, unit]) => sum + Number(count) * unitMs[unit as keyof typeof unitMs],
    0,
  );
}

/** Counts, quantities and durations are ordered by their value, and `2/3` by its first number. */
export function sortKeyOf(column: string, text: string): number | string {
  if (column === "Duration") return parseAge(text) ?? text;
  if (/^\d+(?:\/\d+|%)?$/.test(text)) return Number.parseInt(text, 10);
  const quantity = /^-?\d/.test(text) ? parseQuantity(text) : undefined;
  return quantity === undefined ? text : Number(quantity.nanos) / 1e9;
}
