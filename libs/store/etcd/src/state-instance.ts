// One complete state: the MVCC, lease, alarm, auth, downgrade, lineage and session stores on one set of tables. The state machine owns
// the current one, and a loader fills a second one beside it.
import type { AppError } from "@keelson/base";
import type { OrderedStorage } from "@keelson/ports";
import {
  clearTables,
  type Generation,
  type HistoryIndexKind,
  MvccStore,
  openTables,
  type StepSize,
  type ValueLayout,
} from "@keelson/mvcc";
import { AlarmStore } from "./alarm-store.ts";
import { AuthStore } from "./auth-store.ts";
import { ReceivedFiles } from "./copy/received-files.ts";
import { DowngradeStore } from "./downgrade-store.ts";
import { LeaseStore } from "./lease-store.ts";
import { LineageStore } from "./lineage-store.ts";
import { SessionTable } from "./sessions/session-table.ts";

export interface StateInstance {
  readonly generation: Generation;
  readonly store: MvccStore;
  readonly leases: LeaseStore;
  readonly alarms: AlarmStore;
  readonly auth: AuthStore;
  readonly downgrade: DowngradeStore;
  readonly lineage: LineageStore;
  readonly sessions: SessionTable;
}

export interface StateOptions {
  /** These two apply only to empty tables. */
  readonly historyIndex?: HistoryIndexKind;
  readonly valueLayout?: ValueLayout;
  readonly stepSize: StepSize | undefined;
  readonly onDamage?: ((error: AppError) => void) | undefined;
}

export function openState(storage: OrderedStorage, generation: Generation, options: StateOptions): StateInstance {
  const store = new MvccStore(
    storage,
    generation,
    options.historyIndex,
    options.valueLayout,
    options.stepSize,
    options.onDamage,
  );
  const { tables } = store;
  return {
    generation,
    store,
    leases: new LeaseStore(tables),
    alarms: new AlarmStore(tables),
    auth: new AuthStore(tables),
    downgrade: new DowngradeStore(tables),
    lineage: new LineageStore(tables),
    sessions: new SessionTable(store),
  };
}

/** Empties a generation's tables, in a write of its own. */
export function clearState(storage: OrderedStorage, generation: Generation): void {
  storage.write(() => {
    clearTables(openTables(storage, generation));
    new ReceivedFiles(storage, generation).forget();
  });
}

/** Removes what a crash has left beside the state: files that it does not know, and a generation that was being loaded. */
export function removeLeftovers(storage: OrderedStorage, { generation, store }: StateInstance): void {
  const { files } = store.tables;
  if (files === undefined) return;
  const stray = store.entries?.strayFiles() ?? files.list();
  if (stray.length > 0) storage.write(() => stray.forEach((name) => files.remove(name)));
  if (storage.files?.list().length !== files.list().length)
    storage.write(() => new ReceivedFiles(storage, otherGeneration(generation)).clearAllElse());
}

export function otherGeneration(generation: Generation): Generation {
  return generation === "a" ? "b" : "a";
}
