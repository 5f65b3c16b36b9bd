// One complete state: the MVCC, lease, alarm, auth, downgrade, lineage and session stores on one set of tables. The state machine owns
// the current one, and a loader fills a second one beside it.
import type { OrderedStorage } from "@keelson/ports";
import { clearTables, type Generation, MvccStore, type MvccStoreOptions, openTables } from "@keelson/mvcc";
import { AlarmStore } from "./alarm-store.ts";
import { AuthStore } from "./auth-store.ts";
import type { ContentMark } from "./content-hash.ts";
import { ReceivedFiles } from "./copy/received-files.ts";
import { LeaseStore } from "./lease-store.ts";
import { LineageStore } from "./lineage-store.ts";
import { SessionTable } from "./sessions/session-table.ts";

export interface StateInstance {
  readonly generation: Generation;
  readonly store: MvccStore;
  readonly leases: LeaseStore;
  readonly alarms: AlarmStore;
  readonly auth: AuthStore;
  readonly lineage: LineageStore;
  readonly sessions: SessionTable;
  /** The contents at the last entry that asked for a comparison. */
  contentMark: ContentMark | undefined;
  /** A snapshot has replaced it. Its tables are emptied, so nothing of it may be read any more. */
  isReplaced: boolean;
}

/** The generation that a loader fills. Nothing in it is visible before `install`. */
export interface LoadTarget {
  readonly storage: OrderedStorage;
  readonly generation: Generation;
  /** Runs `complete` and makes the generation current in one write, and then empties the one that was replaced. */
  readonly install: (complete: () => void) => void;
}

export function openState(storage: OrderedStorage, generation: Generation, options: MvccStoreOptions): StateInstance {
  const store = new MvccStore(storage, generation, options);
  const { tables } = store;
  return {
    generation,
    store,
    leases: new LeaseStore(tables),
    alarms: new AlarmStore(tables),
    auth: new AuthStore(tables),
    lineage: new LineageStore(tables),
    sessions: new SessionTable(store),
    contentMark: undefined,
    isReplaced: false,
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
  const stray = store.valueLog.strayFiles();
  if (stray.length > 0) storage.write(() => stray.forEach((name) => files.remove(name)));
  if (storage.files.list().length !== files.list().length)
    storage.write(() => new ReceivedFiles(storage, otherGeneration(generation)).clearAllElse());
}

export function otherGeneration(generation: Generation): Generation {
  return generation === "a" ? "b" : "a";
}
