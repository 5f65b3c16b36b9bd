// A copy of every object of the test cluster, kept current through the history API with one request for all kinds.
import type { ChangeRecord, StoredObject } from "@keelson/history";
import type { HistoryClient, Page } from "@keelson/history/client";
import { changedFields, isCompared } from "../compare/fields.ts";
import { type Entry, entryOf, idOf } from "../compare/snapshot.ts";

export type Change = ChangeRecord & {
  /** The compared fields that it changed; undefined if it made the object appear or disappear. */
  readonly fields: readonly string[] | undefined;
};

const everything = { showSecrets: true, limit: 1_000 } as const;

export class Mirror {
  /** The objects that are compared. */
  readonly entries = new Map<string, Entry>();
  revision = 0;
  readonly #history: HistoryClient;

  constructor(history: HistoryClient) {
    this.#history = history;
  }

  /** Reads all objects as they were at `revision`. */
  async load(revision: number): Promise<void> {
    this.entries.clear();
    for await (const stored of this.#history.items<StoredObject>("states", { ...everything, until: revision }))
      if (isCompared(stored)) this.entries.set(idOf(stored.ref), entryOf(stored));
    this.revision = revision;
  }

  /** The changes since the last call, oldest first. */
  async catchUp(): Promise<readonly Change[]> {
    const changes: Change[] = [];
    let [until, token] = ["", ""];
    do {
      const query = { ...everything, since: this.revision, until, continue: token };
      const { items, metadata } = await this.#history.get<Page<ChangeRecord>>("records", query);
      changes.push(...items.map((record) => this.#apply(record)));
      [until, token] = [metadata.resourceVersion, metadata.continue];
    } while (token !== "");
    this.revision = Number(until);
    return changes;
  }

  #apply(record: ChangeRecord): Change {
    const { ref, object } = record;
    const id = idOf(ref);
    const before = this.entries.get(id);
    const after = object !== undefined && isCompared({ ref, object }) ? entryOf({ ref, object }) : undefined;
    if (after === undefined) this.entries.delete(id);
    else this.entries.set(id, after);
    if (before !== undefined && after !== undefined)
      return { ...record, fields: changedFields(before.fields, after.fields) };
    return { ...record, fields: before === after ? [] : undefined };
  }
}
