// The store of a test cluster. It is in memory, and keeps every revision. The API server's writes pass a gate, which is
// closed during a reset. The gate also rejects the later writes of a request that arrived before the reset ended, such
// as one that waited for a webhook: it was decided on a state that is gone.
import { AppError } from "@keelson/base";
import type { EtcdClient, StoreWriteOptions } from "@keelson/etcd-client";
import type { Clock } from "@keelson/ports";
import { createMemoryStore, type LocalStore } from "@keelson/service-apiserver";
import type { RevisionRecord } from "@keelson/wire";
import { historyBytesMax, revisionBytes, valueBytesMax } from "./limits.ts";

export class TestStore implements LocalStore {
  /** For the API server. Its writes throw AppError `store.reset`, `store.too-large` or `store.no-space`. */
  readonly client: EtcdClient;
  readonly #store: EtcdClient;
  readonly #clock: Pick<Clock, "wallMs">;
  readonly #bytesMax: number;
  #deliver: ((record: RevisionRecord) => void) | undefined;
  #bytes = 0;
  #isClosed = false;
  #openedMs = 0;

  constructor(clock: Pick<Clock, "wallMs">, bytesMax = historyBytesMax) {
    const store = createMemoryStore((record) => {
      for (const { value } of record.events) this.#bytes += revisionBytes + value.length;
      this.#deliver?.(record);
    });
    this.#store = store;
    this.#clock = clock;
    this.#bytesMax = bytesMax;
    this.client = {
      ...store,
      create: async (key, value, how) => store.create(key, value, this.#admit(how, value)),
      update: async (key, value, revision, how) => store.update(key, value, revision, this.#admit(how, value)),
      delete: async (key, revision, how) => store.delete(key, revision, this.#admit(how)),
    };
  }

  follow(deliver: (record: RevisionRecord) => void): void {
    this.#deliver = deliver;
  }

  /** Runs `work`, which is the only writer meanwhile. */
  async exclusively<Result>(work: (store: EtcdClient) => Promise<Result>): Promise<Result> {
    this.#requireSpace();
    this.#isClosed = true;
    try {
      return await work(this.#store);
    } finally {
      this.#isClosed = false;
      this.#openedMs = this.#clock.wallMs();
    }
  }

  #admit(how: StoreWriteOptions | undefined, value?: Uint8Array): StoreWriteOptions | undefined {
    // After the clock was set back, every request would look old.
    const isOld = (how?.cause?.at ?? Infinity) < this.#openedMs && this.#openedMs <= this.#clock.wallMs();
    if (this.#isClosed || isOld) throw new AppError("store.reset", "the test cluster was reset during the request");
    if ((value?.length ?? 0) > valueBytesMax) throw new AppError("store.too-large", "etcdserver: request is too large");
    this.#requireSpace();
    return how;
  }

  #requireSpace(): void {
    if (this.#bytes <= this.#bytesMax) return;
    const size = `${Math.round(this.#bytesMax / 1024 ** 2)} MiB`;
    throw new AppError("store.no-space", `the history of the test cluster has reached ${size}; start a new cluster`);
  }
}
