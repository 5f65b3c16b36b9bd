// One history's cluster, the other stores that ship to its bucket, their shippers, and what the people in it know.
import type { BackupManifest, StoreLog } from "@keelson/backup";
import { createPrng, type Prng, utf8 } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { Bucket } from "./bucket.ts";
import {
  type Maintenance,
  type Product,
  type Repository,
  restore,
  type Restored,
  type RestoreRequest,
  type Shipper,
} from "./product.ts";
import { type Disk, emptyDisk, type Identity, settingsOf, Store } from "./store.ts";

export const dayMs = 24 * 3_600_000;

/** A machine's store can be replaced while its shippers run on. */
export type Machine = {
  store: Store;
  shippers: { readonly shipper: Shipper; readonly maintenance: Maintenance }[];
};

/** What the cluster held at some moment. */
export type Held = {
  readonly store: Store;
  readonly revision: number;
  readonly keys: string;
  readonly settings: string;
};

export type ShipOptions = { readonly isTakeover?: boolean; readonly keepMs?: number };

/** A shipper needs at most a few steps for each thing that a history does at once. */
const stepsMax = 30;
const scryptCost = 10;

export class World {
  readonly product: Product;
  readonly prng: Prng;
  readonly clock: Clock;
  readonly bucket: Bucket;
  /** Of the cluster's backup. */
  readonly keepMs: number;
  /** Whether revisions state their time, as those of Kubernetes do. */
  readonly hasCauses: boolean;
  /** The age at which the bucket expires files, if it does. */
  readonly expiryMs: number | undefined;
  /** What has happened, for the report. */
  readonly story: string[] = [];
  /** The first example of each kind of fault. */
  readonly findings = new Map<string, string>();
  readonly notices: string[] = [];
  /** The machine of the cluster that people care about. */
  cluster: Machine;
  /** Copies and strangers that are running. */
  others: Machine[] = [];
  /** What the cluster held when its backup last said that it was complete. */
  complete: Held | undefined;
  /** What the cluster held when the clocks showed some time. */
  readonly moments: (Held & { readonly wallMs: number; readonly atMs: number })[] = [];
  /** Moments at which the backup was complete, with their timelines and the true time. */
  readonly restorePoints: (Held & { readonly timeline: string; readonly atMs: number })[] = [];
  /** The stores that wrote to each timeline, by its key. */
  readonly writers = new Map<string, Set<Store>>();
  /** Why a restore may have to ask or fail. Without a reason it must work. */
  readonly excuses = new Set<"rival" | "fork" | "damage">();
  /** The families of stores that people have allowed to write to the bucket. */
  readonly allowed = new Set<string>();
  nowMs = 0;
  clockErrorMs = 0;
  /** The latest time that the clocks have shown. */
  wallMsMax = 0;
  readonly #keyring: InstanceType<Product["Keyring"]>;
  readonly #scratch: string;
  #names = 0;

  constructor(product: Product, seed: number, scratch: string) {
    this.product = product;
    this.prng = createPrng(seed);
    this.#scratch = scratch;
    this.#keyring = new product.Keyring("the same passphrase everywhere", scryptCost);
    const noTimer = (): never => {
      throw new Error("a step must not wait");
    };
    this.clock = {
      monoMs: () => this.nowMs,
      wallMs: () => 1_800_000_000_000 + this.nowMs + this.clockErrorMs,
      after: noTimer,
      soon: (callback) => queueMicrotask(callback),
    };
    this.keepMs = this.prng.pick([2, 3]) * dayMs;
    this.hasCauses = this.prng.chance(0.5);
    this.expiryMs = this.prng.chance(0.4) ? this.keepMs + 2.5 * dayMs : undefined;
    this.bucket = new Bucket({
      product,
      nowMs: () => this.nowMs,
      onPut: (store, file) => this.#checkPut(store, file),
      onRemove: ({ disk }, file, { writer }) => {
        const [remover, owner] = [disk.identity, writer.disk.identity];
        if (remover.family !== owner.family) this.find("a stranger removed files", `${remover.name} removed ${file}`);
        else if (remover.name !== owner.name) this.find("a relative removed files", `${remover.name} removed ${file}`);
      },
    });
    this.cluster = { store: this.start(this.newDisk()), shippers: [] };
    this.allowed.add(this.cluster.store.disk.identity.family);
  }

  find(kind: string, example: string): void {
    if (!this.findings.has(kind)) this.findings.set(kind, `after event ${this.story.length}: ${example}`);
  }

  /** A name that nothing else in this history has. */
  unique(): string {
    return String(++this.#names);
  }

  newIdentity(family?: string): Identity {
    const name = `store ${this.unique()}`;
    return { name, family: family ?? name };
  }

  newDisk(): Disk {
    return emptyDisk(this.product, this.newIdentity());
  }

  start(disk: Disk): Store {
    return new Store(this, disk);
  }

  /** A new process's view of a bucket. */
  repository(storeOf?: () => Store, bucket = this.bucket): Repository {
    return new this.product.Repository(bucket.open(storeOf), this.#keyring);
  }

  /** Resolves with the error's message if the product says why it cannot. */
  async restore(request: RestoreRequest, bucket = this.bucket): Promise<Restored | string> {
    const repository = this.repository(undefined, bucket);
    return this.explained(restore(this.product, { repository, clock: this.clock, scratch: this.#scratch }, request));
  }

  /** Any other error than the product's own is a crash, which ends the history. */
  explained<T>(work: Promise<T>): Promise<T | string> {
    return work.catch((error: unknown) => {
      if (error instanceof this.product.AppError) return error.message;
      throw error;
    });
  }

  /** `keelson store backup`: starts one more shipper, unless the location is refused. Resolves with whether it did. */
  async ship(machine: Machine, options: ShipOptions = {}, bucket = this.bucket): Promise<boolean> {
    const { product, clock, prng } = this;
    const { isTakeover = false, keepMs = this.keepMs } = options;
    const log: StoreLog = {
      read: (request) => machine.store.log.read(request),
      auth: () => machine.store.log.auth(),
      tags: () => machine.store.log.tags(),
      snapshot: () => machine.store.log.snapshot(),
    };
    const repository = this.repository(() => machine.store, bucket);
    if (isTakeover) this.allowed.add(machine.store.disk.identity.family);
    const refusal = await this.explained(product.requireOwnLocation(repository, log, { isTakeover }));
    if (refusal !== undefined) return false;
    const manifest = async (): Promise<BackupManifest> => ({
      createdAt: "",
      version: "",
      cluster: { storeToken: "token" },
      controlPlanes: [],
      pki: {},
      files: { "/key": machine.store.disk.encryptionKey },
    });
    const shared = { repository, log, clock, keepMs, onNotice: (text: string) => void this.notices.push(text) };
    const id = prng.below(0x10000000).toString(16).padStart(7, "0");
    const modes = { mayStandBy: false, delaysHeartbeats: true, isTakeover };
    const shipper = new product.Shipper({ ...shared, ...modes, id, manifest });
    machine.shippers.push({ shipper, maintenance: new product.Maintenance(shipper, shared) });
    return true;
  }

  /** One put, deletion or transaction, perhaps under a lease. */
  write({ store }: Machine): void {
    const { prng, clock } = this;
    const key = (): Uint8Array => utf8(`key-${prng.below(6)}`);
    const cause = this.hasCauses ? utf8(`{"at":${clock.wallMs()}}`) : undefined;
    const lease = prng.chance(0.15) ? BigInt(this.unique()) : 0n;
    if (lease !== 0n) store.apply({ leaseGrant: { ID: lease, TTL: 600 } });
    const put = { key: key(), value: utf8(this.unique()), lease };
    const success = [
      { requestPut: { ...put, key: utf8(`other-${prng.below(2)}`) } },
      { requestDeleteRange: { key: key() } },
    ];
    store.apply(prng.chance(0.3) ? { txn: { success }, cause } : { put, cause });
  }

  /** Writes with pauses in which every shipper looks at its store. The cluster's moments are noted in the pauses. */
  async work(machine: Machine, writes: number): Promise<void> {
    for (let i = 0; i < writes; i++) {
      this.write(machine);
      await this.pass(400);
      this.nowMs += 10_000;
      if (machine === this.cluster)
        this.moments.push({ ...this.held(), wallMs: this.clock.wallMs(), atMs: this.nowMs });
      await this.pass(10_000);
    }
  }

  /** Lets time pass, after which every shipper ships what it can. */
  async pass(ms: number): Promise<void> {
    this.nowMs += ms;
    this.wallMsMax = Math.max(this.wallMsMax, this.clock.wallMs());
    if (this.expiryMs !== undefined) this.bucket.expire(this.expiryMs);
    for (const machine of [this.cluster, ...this.others]) await this.#step(machine);
  }

  /** Two rounds of maintenance, which is more than enough for shippers to notice each other. */
  async settle(): Promise<void> {
    for (let round = 0; round < 2; round++) {
      await this.pass(60_000);
      await this.maintain();
    }
  }

  async maintain(): Promise<void> {
    for (const machine of [this.cluster, ...this.others]) {
      for (const { maintenance } of machine.shippers) await this.explained(maintenance.run());
      await this.#step(machine);
    }
  }

  held(): Held {
    const { store } = this.cluster;
    const { revision, state, disk } = store;
    return { store, revision, keys: disk.keys.get(revision) ?? "", settings: settingsOf(state, disk.encryptionKey) };
  }

  async #step(machine: Machine): Promise<void> {
    for (const { shipper } of machine.shippers) {
      let outcome: boolean | string = true;
      for (let steps = 0; outcome === true; steps++) {
        if (steps === stepsMax) throw new Error("a shipper does not come to rest");
        outcome = await this.explained(shipper.step());
      }
      const { position } = shipper;
      const isComplete = outcome === false && shipper.hasBase && position?.revision === machine.store.revision;
      if (!isComplete || machine !== this.cluster) continue;
      this.complete = this.held();
      const timeline = `${position.timeline}-${position.store}`;
      this.restorePoints.push({ ...this.complete, timeline, atMs: this.nowMs });
    }
  }

  #checkPut(store: Store, file: string): void {
    const [, number = "", cluster = ""] = /^keelson-t(\d+)-(\w+)-/.exec(file) ?? [];
    const key = `${Number(number)}-${cluster}`;
    this.writers.set(key, (this.writers.get(key) ?? new Set()).add(store));
    const { name, family } = store.disk.identity;
    if (this.allowed.has(family)) return;
    const kind = store.revision > 1e9 ? "a restored stranger" : "an empty store";
    this.find(`${kind} took the location over`, `${name} wrote ${file}`);
  }
}
