// The parts of a store, for code that changes several of them together: transactions, sweeping and loading. This is the
// one place that chooses between the data formats.
import type { OrderedStorage } from "@keelson/ports";
import { KeyCounts } from "./key-counts.ts";
import type { Layout } from "./layout.ts";
import { openLegacyLayout } from "./legacy/legacy-layout.ts";
import type { DamageListener } from "./log/entry-log.ts";
import { openLogLayout } from "./log/log-layout.ts";
import { RevisionLog } from "./revision-log.ts";
import type { StepSize } from "./steps.ts";
import type { TableFormat, ValueLayout } from "./table-format.ts";
import type { Tables } from "./tables.ts";
import { UndoLog } from "./undo-log.ts";

export interface StoreParts extends Layout {
  readonly log: RevisionLog;
  readonly counts: KeyCounts;
  readonly undo: UndoLog;
}

/** The layout of new tables. A full history index exists only in data format 1, and format 4 needs files. */
export function newestLayout(storage: OrderedStorage, historyIndex: TableFormat["historyIndex"]): ValueLayout {
  if (historyIndex === "full") return "inline";
  return storage.files === undefined ? "separate" : "log";
}

export function openParts(
  stored: Tables,
  format: TableFormat,
  { stepSize, onDamage }: { readonly stepSize: StepSize; readonly onDamage?: DamageListener | undefined },
): StoreParts {
  const layout =
    format.valueLayout === "log"
      ? openLogLayout(stored, stepSize, onDamage)
      : openLegacyLayout(stored, format, stepSize);
  const { tables, records } = layout;
  return {
    ...layout,
    log: new RevisionLog(layout, stepSize),
    counts: new KeyCounts(tables.current, tables.counts),
    undo: new UndoLog(tables.meta, records),
  };
}
