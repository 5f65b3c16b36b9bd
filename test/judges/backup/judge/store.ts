// A store of one member without Raft: the product's state machine and Backup service on a disk in memory. It records what it
// held at each revision, which is what restores are compared with.
import { createHash } from "node:crypto";
import type { OpenedRevision, RevisionRange } from "@keelson/archive";
import type { StoreLog } from "@keelson/backup";
import { type Init, logIndex, must, type Prng, term, text, toHex, utf8 } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import type { Clock, RpcChannel } from "@keelson/ports";
import type { StoreNode } from "@keelson/service-store/member";
import { MemoryStorage, silentTelemetry } from "@keelson/sim";
import { etcdserverpb, mvccpb, storepb } from "@keelson/wire";
import { identityWith, type Product, type Restored } from "./product.ts";

/** Who a store is, as people see it. A copy of its disk is the same store, and a restore makes a new one of the family. */
export type Identity = { readonly name: string; readonly family: string };

/** All that a copy of the disk has. */
export type Disk = {
  readonly identity: Identity;
  readonly clusterId: bigint;
  readonly storage: MemoryStorage;
  readonly archive: Map<number, storepb.StoredRevision>;
  /** By revision: the keys. */
  readonly keys: Map<number, string>;
  /** By revision: each set of roles with the encryption key that was in force during it. */
  readonly settings: Map<number, readonly string[]>;
  encryptionKey: string;
};

export type Surroundings = { readonly product: Product; readonly prng: Prng; readonly clock: Clock };

const everything = etcdserverpb.RangeRequest.decode(
  etcdserverpb.RangeRequest.encode({ key: utf8("\0"), rangeEnd: utf8("\0") }),
);

export function emptyDisk(product: Product, identity: Identity): Disk {
  const { clusterId } = identityWith(product);
  const past = { archive: new Map(), keys: new Map(), settings: new Map() };
  return { identity, clusterId, storage: new MemoryStorage(), encryptionKey: "first", ...past };
}

export function restoredDisk(product: Product, { storage, clusterId, manifest }: Restored, identity: Identity): Disk {
  return { ...emptyDisk(product, identity), storage, clusterId, encryptionKey: manifest?.files?.["/key"] ?? "" };
}

/** Every key with its value, revisions and lease. */
export function keysOf(state: StoreState): string {
  const answer = state.range(everything);
  if (!answer.ok) throw new Error(answer.error.text);
  return answer.value.kvs
    .map((bytes) => mvccpb.KeyValue.decode(bytes))
    .map((kv) => `${text(kv.key)}=${text(kv.value)}@${kv.createRevision}/${kv.modRevision}/${kv.lease}`)
    .join(" ");
}

export function settingsOf(state: StoreState, encryptionKey: string | undefined): string {
  return `roles ${state.auth.roles().join()}, key ${encryptionKey}`;
}

/** The part of the archive's reader that the Backup service uses. It opens one revision at a time. */
function archiveReaderOf({ archive }: Disk) {
  return {
    revision: async (revision: number) => archive.get(revision),
    open: async ({ last }: RevisionRange): Promise<Omit<OpenedRevision, "keys" | "timeMs"> | undefined> => {
      const stored = archive.get(last);
      if (stored === undefined) return undefined;
      async function* events(first = 0): AsyncGenerator<mvccpb.Event> {
        yield* stored?.events.slice(first) ?? [];
      }
      return { revision: last, cause: stored.cause, eventCount: stored.events.length, events };
    },
  };
}

export class Store {
  readonly disk: Disk;
  readonly state: StoreState;
  readonly log: StoreLog;
  readonly #product: Product;

  /** Starts a member on the disk. */
  constructor({ product, prng, clock }: Surroundings, disk: Disk) {
    this.#product = product;
    this.disk = disk;
    this.state = product.createStoreState({ storage: disk.storage });
    const entropy = { bytes: (length: number) => Uint8Array.from({ length }, () => prng.below(256)) };
    const { lineage } = this.state as Partial<StoreState>;
    if (lineage?.id === "") this.apply({ lineage: { ...lineage, id: toHex(entropy.bytes(16)) } });
    this.#record();
    const reader = archiveReaderOf(disk);
    const archive = {
      hold: () => ({ reader, release: async () => undefined }),
    };
    const node = {
      state: this.state,
      barrier: { wait: async () => undefined },
      group: { status: () => ({ leader: 1n, role: "leader" }) },
      archive: { parts: { archive } },
      options: { clock, entropy, telemetry: silentTelemetry, raft: { clusterId: disk.clusterId } },
    };
    this.log = {
      ...product.storeLogOver([this.#channelTo(node as unknown as StoreNode)]),
      snapshot: () => this.#snapshot(),
    };
  }

  get revision(): number {
    return this.state.revision;
  }

  apply(proposal: Init<storepb.Proposal>): void {
    const { state } = this;
    const payload = this.#product.encodeProposal(proposal);
    state.applyBatch([{ index: logIndex(state.appliedIndex + 1), term: term(2), payload }]);
    this.#record();
  }

  /** Compacts all but the last revision. The archive gets them if `isArchived`. */
  compact(isArchived: boolean): void {
    const { state, disk } = this;
    for (const { revision, cause, events } of isArchived
      ? state.scanRevisions(Math.max(state.retainedRevision, 1), 1e6)
      : []) {
      const archived = events.map(({ type, kv, prevKvBytes }) => ({
        type: mvccpb.EventType[type === "put" ? "PUT" : "DELETE"],
        kv,
        prevKv: prevKvBytes && mvccpb.KeyValue.decode(prevKvBytes),
      }));
      const bytes = storepb.StoredRevision.encode({ revision, cause, events: archived });
      disk.archive.set(revision, storepb.StoredRevision.decode(Uint8Array.from(bytes)));
    }
    this.apply({ compaction: { revision: state.revision } });
    while (state.sweep(1_000));
  }

  /** A snapshot of the volume. */
  copyDisk(): Disk {
    const storage = new MemoryStorage();
    const loader = this.#product.createStoreState({ storage }).beginLoad();
    for (const chunk of this.state.dump().chunks) loader.push(chunk);
    loader.finish();
    const { archive, keys, settings } = this.disk;
    return { ...this.disk, storage, archive: new Map(archive), keys: new Map(keys), settings: new Map(settings) };
  }

  #record(): void {
    const { state, disk, revision } = this;
    if (!disk.keys.has(revision)) disk.keys.set(revision, keysOf(state));
    const settings = settingsOf(state, disk.encryptionKey);
    const earlier = disk.settings.get(revision) ?? [];
    if (earlier.at(-1) !== settings) disk.settings.set(revision, [...earlier, settings]);
  }

  /** Requests and answers are encoded, as on a connection. */
  #channelTo(node: StoreNode): RpcChannel {
    const handlers = new Map(this.#product.backupService(node).map(({ method, handler }) => [method.path, handler]));
    const range = async (request: etcdserverpb.RangeRequest): Promise<Init<etcdserverpb.RangeResponse>> => {
      const answer = this.state.range(request);
      return { kvs: answer.ok ? answer.value.kvs.map((bytes) => mvccpb.KeyValue.decode(bytes)) : [] };
    };
    const unary: RpcChannel["unary"] = async (method, request) => {
      const handler =
        method.path === etcdserverpb.KV.Range.path ? range : must(handlers.get(method.path), "it is served");
      const call = handler as (decoded: unknown) => Promise<never>;
      return method.decodeResponse(
        method.encodeResponse(await call(method.decodeRequest(method.encodeRequest(request)))),
      );
    };
    return { unary } as RpcChannel;
  }

  async #snapshot(): ReturnType<StoreLog["snapshot"]> {
    const database = Buffer.concat([...this.state.database("3.6.0").chunks]);
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield database;
      yield createHash("sha256").update(database).digest();
    }
    return { clusterId: this.disk.clusterId, revision: this.revision, chunks: chunks(), close: () => undefined };
  }
}
