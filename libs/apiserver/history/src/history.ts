// A cluster's history: the store, and an index that catches up with it on demand.
import type { EtcdClient, HistoryClient } from "@keelson/feeds";
import { RevisionIndex } from "./revision-index.ts";

/** What queries read from. All values are decrypted. */
export type HistorySource = Pick<EtcdClient, "get" | "range"> & Pick<HistoryClient, "scan" | "revisions">;

export class History {
  readonly source: HistorySource;
  #index = new RevisionIndex();
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<RevisionIndex> | undefined;

  constructor(source: HistorySource) {
    this.source = source;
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
    let target: number | undefined;
    while (target === undefined || this.#index.revision < target) {
      const scanned = await this.source.scan(this.#index.revision);
      target = Math.min(target ?? Infinity, scanned.currentRevision);
      // A store that was restored from a backup can be behind the index.
      if (scanned.currentRevision < this.#index.revision) this.#index = new RevisionIndex();
      else this.#index.add(scanned);
    }
    return this.#index;
  }
}
