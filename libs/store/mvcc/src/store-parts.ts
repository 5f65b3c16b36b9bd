// The parts of a store, for code that changes several of them together: transactions, sweeping and loading.
import { KeyCounts } from "./key-counts.ts";
import type { Layout } from "./layout.ts";
import { RevisionLog } from "./revision-log.ts";
import type { StepSize } from "./steps.ts";
import { UndoLog } from "./undo-log.ts";

export interface StoreParts extends Layout {
  readonly log: RevisionLog;
  readonly counts: KeyCounts;
  readonly undo: UndoLog;
}

export function openParts(layout: Layout, stepSize: StepSize): StoreParts {
  const { tables, records } = layout;
  return {
    ...layout,
    log: new RevisionLog(layout, stepSize),
    counts: new KeyCounts(tables.current, tables.counts),
    undo: new UndoLog(tables.meta, records),
  };
}
