// Three members of the store on virtual time, in-memory disks and an in-memory network, for tests.
import { AppError, assert, createPrng, utf8 } from "@keelson/base";
import type { Clock, Disk, DiskFile, Entropy, StoragePressure } from "@keelson/ports";
import { createScope } from "@keelson/process";
import type { Member } from "@keelson/replication";
import { createMemoryPeerNetwork } from "@keelson/replication/memory-peers";
import { createMemoryDisk, createVirtualClock, type MemoryDisk, MemoryStorage, silentTelemetry } from "@keelson/sim";
import { etcdserverpb } from "@keelson/wire";
import { startStoreNode, type StoreNode } from "@keelson/service-store/member";

export const ids = [1n, 2n, 3n];

export class Cluster {
  readonly clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  readonly network = createMemoryPeerNetwork(this.clock, 0.5);
  readonly nodes = new Map<bigint, StoreNode>();
  readonly failures: unknown[] = [];
  /** The members on whose disks no file can grow. */
  readonly fullDisks = new Set<bigint>();
  /** What every member's storage reports. */
  pressure: StoragePressure = "low";
  readonly #options: Pick<StoreNode["options"], "stepSize">;
  readonly #disks = new Map<bigint, MemoryDisk>(ids.map((id) => [id, createMemoryDisk()]));
  readonly #storages = new Map(ids.map((id) => [id, new MemoryStorage()]));
  readonly #prng = createPrng("store-node");
  readonly #lives = new Map<bigint, { over: boolean }>();

  constructor(options: Pick<StoreNode["options"], "stepSize"> = {}) {
    this.#options = options;
    for (const storage of this.#storages.values())
      Object.defineProperty(storage, "pressure", { get: () => this.pressure });
  }

  async start(id: bigint, snapshotCount = 10_000): Promise<StoreNode> {
    const life = { over: false };
    this.#lives.set(id, life);
    const clock = processClock(this.clock, life);
    const node = await this.done(
      startStoreNode({
        ...this.#options,
        clock,
        entropy: entropyOf(this.#prng),
        scope: createScope(`store-${id}`, { clock, onFailure: (path, error) => this.failures.push(path, error) }),
        telemetry: silentTelemetry,
        disk: fillable(this.#disks.get(id) as MemoryDisk, () => this.fullDisks.has(id)),
        storage: this.#storages.get(id) as MemoryStorage,
        transport: this.network.transport(id),
        raft: {
          clusterId: 7n,
          memberId: id,
          directory: "/wal",
          initialMembers: ids.map((first) => ({ ...memberOf(first), name: "" })),
          self: memberOf(id),
          heartbeatMs: 50,
          electionMs: 300,
          snapshotCount,
          snapshotCatchupEntries: 5,
          walSegmentBytes: 1 << 20,
        },
        maxRequestBytes: 1_572_864,
        maxTxnOps: 128,
        quotaBytes: 3_000_000,
        progressNotifyMs: 600_000,
        authTokens: { kind: "simple" },
        certificateUsers: false,
        autoCompaction: undefined,
        onFatal: (error) => life.over || this.failures.push(error),
      }),
    );
    this.nodes.set(id, node);
    return node;
  }

  /** kill -9 with loss of what was not synced. */
  kill(id: bigint): void {
    (this.#lives.get(id) as { over: boolean }).over = true;
    this.nodes.delete(id);
    this.network.kill(id, true);
    this.#disks.get(id)?.crash(this.#prng);
    this.#storages.get(id)?.crash();
  }

  async leader(): Promise<StoreNode> {
    const find = (): StoreNode | undefined => [...this.nodes.values()].find(({ group }) => group.isConfirmedLeader());
    await this.clock.until(() => find() !== undefined, 5_000);
    return find() as StoreNode;
  }

  async follower(): Promise<StoreNode> {
    const leader = await this.leader();
    return [...this.nodes.values()].find((node) => node !== leader) as StoreNode;
  }

  async done<T>(promise: Promise<T>, limitMs = 20_000): Promise<T> {
    let settled = false;
    promise.then(
      () => (settled = true),
      () => (settled = true),
    );
    await this.clock.until(() => settled, limitMs);
    assert(settled, "it settles in time");
    return promise;
  }

  put(node: StoreNode, key: string, lease = 0n): Promise<unknown> {
    return this.done(node.proposeGrowth({ put: { key: utf8(key), value: utf8("v"), lease } }));
  }

  async grant(node: StoreNode, id: bigint, ttl: number): Promise<void> {
    const { outcome } = await this.done(node.proposeGrowth({ leaseGrant: { ID: id, TTL: ttl } }));
    assert(outcome.ok, "the lease is granted");
  }

  async has(node: StoreNode, key: string): Promise<boolean> {
    await this.done(node.barrier.wait());
    return has(node, key);
  }
}

export function has(node: StoreNode, key: string): boolean {
  const request = etcdserverpb.RangeRequest.decode(etcdserverpb.RangeRequest.encode({ key: utf8(key) }));
  const outcome = node.state.range(request);
  return outcome.ok && outcome.value.kvs.length === 1;
}

function memberOf(id: bigint): Member {
  return {
    id,
    name: `m${id}`,
    peerUrls: [`http://peer-${id}:1`],
    clientUrls: [`http://client-${id}:1`],
    isLearner: false,
  };
}

/** A clock whose callbacks are dropped when the process ends. */
function processClock(clock: Clock, life: { readonly over: boolean }): Clock {
  const alive = (callback: () => void) => () => (life.over ? undefined : callback());
  return {
    monoMs: () => clock.monoMs(),
    wallMs: () => clock.wallMs(),
    after: (delayMs, callback) => clock.after(delayMs, alive(callback)),
    soon: (callback) => clock.soon(alive(callback)),
  };
}

function entropyOf(prng: ReturnType<typeof createPrng>): Entropy {
  return { bytes: (length) => Uint8Array.from({ length }, () => prng.below(256)) };
}

function fillable(disk: Disk, isFull: () => boolean): Disk {
  const open: Disk["open"] = async (path, options) => {
    const file = await disk.open(path, options);
    const write: DiskFile["write"] = async (bytes, offset) => {
      if (isFull() && offset + bytes.length > (await file.size())) throw new AppError("disk.full", "no space left");
      return file.write(bytes, offset);
    };
    return overriding(file, { write });
  };
  return overriding(disk, { open });
}

function overriding<T extends object>(original: T, methods: Partial<T>): T {
  return new Proxy(original, {
    get: (_, name) =>
      Reflect.get(methods, name) ?? (Reflect.get(original, name) as (() => unknown) | undefined)?.bind(original),
  });
}
