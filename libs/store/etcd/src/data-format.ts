// The formats of a member's tables, numbered as in docs/compatibility.md. Each member has its own: dumps, state hashes
// and responses are the same in all of them.
import type { HistoryIndexKind, ValueLayout } from "@keelson/mvcc";

export type DataFormat = 1 | 2 | 3 | 4;

export interface TableLayout {
  readonly historyIndex: HistoryIndexKind;
  readonly valueLayout: ValueLayout;
}

export const dataFormats: Readonly<Record<DataFormat, TableLayout>> = {
  1: { historyIndex: "full", valueLayout: "inline" },
  2: { historyIndex: "sparse", valueLayout: "inline" },
  3: { historyIndex: "sparse", valueLayout: "separate" },
  4: { historyIndex: "sparse", valueLayout: "log" },
};

export function dataFormatOf({ historyIndex, valueLayout }: TableLayout): DataFormat {
  if (valueLayout === "log") return 4;
  if (valueLayout === "separate") return 3;
  return historyIndex === "sparse" ? 2 : 1;
}

/** The format that a change of the history index leads to. Only format 1 has a full one. */
export function formatWithIndex(format: DataFormat, kind: HistoryIndexKind): DataFormat {
  if (kind === "full") return 1;
  return format === 1 ? 2 : format;
}
