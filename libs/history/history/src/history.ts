// A cluster's history: the store, and an index that catches up with it on demand.
import type { EtcdClient, StoreHistory } from "@keelson/etcd-client";
import { reachGainMin } from "./limits.ts";
import { type IndexOptions, RevisionIndex, type Scanned } from "./revision-index.ts";

type ScannedPage = Scanned & { readonly lineageId?: string };

/** What queries read from, which includes the store's archive. All values are decrypted. */
export type HistorySource = Pick<EtcdClient, "get" | "range"> &
  Pick<StoreHistory, "revisions"> & {
    /** The next revisions after `after`, without values. They may go beyond `until`. */
    scan(after: number, options?: { readonly until?: number }): Promise<ScannedPage>;
  };

export class History {
  readonly source: HistorySource;
  readonly #options: IndexOptions;
  #index: RevisionIndex;
  /** The last lineage ID that any scan reported, and that of the latest scan, which may have reported none. */
  #indexedLineage = "";
  #lineage = "";
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<RevisionIndex> | undefined;

  constructor(source: HistorySource, options: IndexOptions = {}) {
    this.source = source;
    this.#options = options;
    this.#index = new RevisionIndex(options);
  }

  /** The index as far as it has been built. */
  get index(): RevisionIndex {
    return this.#index;
  }

  /** The lineage ID of the store that the index describes. It is empty if the store did not report one. */
  get lineage(): string {
    return this.#lineage;
  }

  /** The index, with every revision that was committed before this call. Concurrent callers share their scans. */
  catchUp(): Promise<RevisionIndex> {
    if (this.#next !== undefined) return this.#next;
    const next = this.#running.then(() => {
      this.#next = undefined;
      return this.#scan();
    });
    this.#next = next;
    this.#running = next.catch(() => undefined); // its callers see the failure, and the next scan resumes
    return next;
  }

  async #scan(): Promise<RevisionIndex> {
    let target = Infinity;
    let ahead: Promise<ScannedPage> | undefined;
    let after = 0;
    while (this.#index.revision < target) {
      // The index may grow from the event log meanwhile, and overtake the response.
      if (ahead === undefined) after = this.#index.revision;
      const scanned = await (ahead ?? this.source.scan(after));
      target = Math.min(target, scanned.currentRevision);
      ahead = undefined;
      const isRestored = this.#takeLineage(scanned);
      if (isRestored || this.#isOfAnotherHistory(scanned, after)) {
        this.#index = new RevisionIndex(this.#options);
        target = scanned.currentRevision;
        continue;
      }
      // The store prepares the next page while this one is added.
      const last = scanned.revisions.at(-1)?.revision ?? target;
      after = last;
      if (Math.max(last, this.#index.revision) < target) ahead = this.source.scan(last);
      this.#index.add(scanned);
    }
    await this.#followThinning();
    return this.#index;
  }

  /** Returns true if the lineage has changed. A restore that raises the revision shows in nothing else. */
  #takeLineage({ lineageId = "" }: ScannedPage): boolean {
    const previous = this.#indexedLineage;
    this.#lineage = lineageId;
    if (lineageId !== "") this.#indexedLineage = lineageId;
    return previous !== "" && previous !== this.#indexedLineage;
  }

  /**
   * A store that was restored from a backup can be behind the index. And one member can reach much further back than
   * another, while that one still fetches the archive.
   */
  #isOfAnotherHistory({ currentRevision, compactedRevision }: Scanned, scannedAfter: number): boolean {
    const { revision, storeStart, isFull } = this.#index;
    const gain = isFull ? 0 : storeStart - compactedRevision;
    return currentRevision < scannedAfter || gain > Math.max(0, revision - storeStart) * reachGainMin;
  }

  /** Without this, a month's heartbeats would be nine tenths of the index. */
  async #followThinning(): Promise<void> {
    const index = this.#index;
    for (let range = index.unthinned; range !== undefined; range = index.unthinned) {
      const { revisions, compactedRevision } = await this.source.scan(range.after, { until: range.until });
      if (compactedRevision > range.after) return; // the next scan drops those rows
      const until = Math.min(revisions.at(-1)?.revision ?? Infinity, range.until);
      index.thin(until, new Set(revisions.map(({ revision }) => revision)));
    }
  }
}
