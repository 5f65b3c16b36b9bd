// The parts of a store, for code that changes several of them together: transactions, sweeping and loading.
import type { EventLog } from "./event-log.ts";
import type { HistoryIndex } from "./history-index.ts";
import type { KeyCounts } from "./key-counts.ts";
import type { Tables } from "./tables.ts";
import type { UndoLog } from "./undo-log.ts";

export interface StoreParts {
  readonly tables: Tables;
  readonly log: EventLog;
  readonly history: HistoryIndex;
  readonly counts: KeyCounts;
  readonly undo: UndoLog;
}
