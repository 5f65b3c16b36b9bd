// Aligns the cells of a table in columns, for plain and for styled output.

type Layout<Cell> = {
  readonly widthOf: (cell: Cell) => number;
  /** The number of spaces between two columns. */
  readonly gap: number;
  /** Cells from the last column on get no padding. */
  readonly columns: number;
  readonly widthsMin?: readonly number[];
};

/** Returns each row with spaces after its cells, so that a column is as wide as its widest cell, and those widths. */
export function alignColumns<Cell>(
  rows: readonly (readonly Cell[])[],
  { widthOf, gap, columns, widthsMin = [] }: Layout<Cell>,
): { readonly lines: readonly (readonly (Cell | string)[])[]; readonly widths: readonly number[] } {
  const widths = Array.from({ length: columns - 1 }, (_, column) =>
    rows.reduce(
      (widest, { [column]: cell }) => Math.max(widest, cell === undefined ? 0 : widthOf(cell)),
      widthsMin[column] ?? 0,
    ),
  );
  const padding = (cell: Cell, width: number | undefined): string =>
    width === undefined ? "" : " ".repeat(width - widthOf(cell) + gap);
  return { lines: rows.map((row) => row.flatMap((cell, column) => [cell, padding(cell, widths[column])])), widths };
}
