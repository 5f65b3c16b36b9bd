// Filters, sorts and counts the rows of a table.
import { sortKeyOf } from "../cluster/cells.ts";
import type { Health } from "../cluster/health.ts";
import type { Column, Row } from "../cluster/table.ts";
import { parseFilter } from "./filter.ts";

export type Selection = {
  /** Label selectors and words, as `parseFilter` takes them. */
  readonly filter: string;
  /** Only rows in this state; empty for all. */
  readonly health: Health | "";
  /** The name of a column, after a `-` for descending order. Empty for namespace and name. */
  readonly sort: string;
};

export type Selected = {
  readonly rows: readonly Row[];
  /** Of the rows that match the filter. */
  readonly counts: Partial<Record<Health, number>>;
  readonly seen: number;
};

export function selectRows(all: Iterable<Row>, columns: readonly Column[], selection: Selection): Selected {
  const matches = parseFilter(selection.filter);
  const counts: Partial<Record<Health, number>> = {};
  const rows: Row[] = [];
  let seen = 0;
  for (const row of all) {
    seen++;
    if (!matches(row)) continue;
    counts[row.health] = (counts[row.health] ?? 0) + 1;
    if (selection.health === "" || selection.health === row.health) rows.push(row);
  }
  rows.sort((a, b) => compare(a.namespace, b.namespace) || compare(a.name, b.name));
  return { rows: selection.sort === "" ? rows : sorted(rows, columns, selection.sort), counts, seen };
}

function sorted(rows: readonly Row[], columns: readonly Column[], sort: string): readonly Row[] {
  const [column, sign] = sort.startsWith("-") ? [sort.slice(1), -1] : [sort, 1];
  const index = columns.findIndex(({ name }) => name === column);
  const nowMs = Date.now();
  const keyOf = (row: Row): string | number => {
    if (column === "Age") return -row.createdMs;
    if (column === "Name" || column === "Namespace") return column === "Name" ? row.name : row.namespace;
    const sinceMs = row.sinceMs?.[index];
    return sinceMs === undefined ? sortKeyOf(column, row.cells[index] ?? "") : nowMs - sinceMs;
  };
  return rows
    .map((row) => ({ row, key: keyOf(row) }))
    .sort((a, b) => sign * (compare(typeof a.key, typeof b.key) || compare(a.key, b.key)))
    .map(({ row }) => row);
}

function compare<T extends string | number>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
