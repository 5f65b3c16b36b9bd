// Writers that note when each revision was acknowledged, and a watch that records every change. Neither knows of the backup.
import { randomBytes, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { createNodeClock } from "@keelson/adapters/node";
import { messageOf, must, text, utf8 } from "@keelson/base";
import { type ConnectedEtcdClient, createEtcdClient, prefixRange } from "@keelson/etcd-client";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { etcdserverpb, type mvccpb } from "@keelson/wire";

const { KV } = etcdserverpb;
const writers = 8;
const keys = 300;
const catchUpMsMax = 60_000;
const prefix = prefixRange("/load/");

/** Every field of every key, by key. */
export type Contents = ReadonlyMap<string, string>;

export class Traffic {
  readonly client: ConnectedEtcdClient;
  readonly #scope = createScope("traffic", {
    clock: createNodeClock(),
    onFailure: (_, error) => process.stderr.write(`${messageOf(error)}\n`),
  });
  readonly #writing = this.#scope.child("writers");
  readonly #acknowledged: { readonly revision: number; readonly atMs: number }[] = [];
  readonly #changes: mvccpb.KeyValue[] = [];
  #first: readonly mvccpb.KeyValue[] = [];

  constructor(endpoints: readonly string[]) {
    const world = { rpcClient: createGrpcClient(), clock: createNodeClock(), telemetry: silentTelemetry };
    this.client = createEtcdClient({ ...world, endpoints, tls: undefined });
  }

  get writes(): number {
    return this.#acknowledged.length;
  }

  async start(): Promise<void> {
    const { kvs, header } = await this.#range();
    this.#first = kvs;
    const watched = { key: prefix.from, rangeEnd: prefix.end, startRevision: (header?.revision ?? 0) + 1 };
    const events = (batch: readonly mvccpb.Event[]): void => {
      for (const { kv } of batch) this.#changes.push(must(kv, "an event has a key"));
    };
    this.#scope.run("watch", async (scope) => void (await this.client.watch(watched, { events }, scope)));
    for (let i = 0; i < writers; i++)
      this.#writing.run("writer", async (scope) => {
        // A write may fail during an election. The watch shows whether it took effect.
        while (!scope.stopped) await this.#write().catch(() => scope.sleep(20));
      });
  }

  /** Resolves when the watch has seen everything that was written. */
  async stop(): Promise<void> {
    await this.#writing.stop();
    const revision = await this.client.revision();
    for (
      const endMs = performance.now() + catchUpMsMax;
      (this.#changes.at(-1)?.modRevision ?? 0) < revision;
      await sleep(20)
    )
      if (performance.now() > endMs) throw new Error(`the watch did not reach revision ${revision}`);
    await this.close();
  }

  async close(): Promise<void> {
    await this.#scope.stop();
    this.client.close();
  }

  /** How long before `disasterMs` the first write after `revision` was acknowledged; 0 if none was by then. */
  lostMs(revision: number, disasterMs: number): number {
    return this.#acknowledged.reduce(
      (most, one) => (one.revision > revision ? Math.max(most, disasterMs - one.atMs) : most),
      0,
    );
  }

  observedAt(revision: number): Contents {
    return contentsOf([...this.#first, ...this.#changes.filter(({ modRevision }) => modRevision <= revision)]);
  }

  async contents(): Promise<Contents> {
    return contentsOf((await this.#range()).kvs);
  }

  #range(): Promise<etcdserverpb.RangeResponse> {
    const request = { key: prefix.from, rangeEnd: prefix.end };
    return this.client.call((channel, { timeoutMs }) => channel.unary(KV.Range, request, { timeoutMs }));
  }

  /** One transaction: a put, now and then with a lease, and now and then the deletion of another key. */
  async #write(): Promise<void> {
    const number = randomInt(keys);
    const lease = randomInt(50) === 0 ? await this.client.grantLease(3_600) : 0n;
    const value = utf8(randomBytes(16).toString("hex").padEnd(randomInt(2_000), "."));
    const success = [
      { requestPut: { key: utf8(`/load/${number}`), value, lease } },
      ...(randomInt(5) === 0 ? [{ requestDeleteRange: { key: utf8(`/load/${(number + 1) % keys}`) } }] : []),
    ];
    const { header } = await this.client.call((channel, { timeoutMs }) =>
      channel.unary(KV.Txn, { success }, { timeoutMs }),
    );
    this.#acknowledged.push({ revision: header?.revision ?? 0, atMs: performance.now() });
  }
}

function contentsOf(changes: readonly mvccpb.KeyValue[]): Contents {
  const contents = new Map<string, string>();
  for (const { key, value, createRevision, modRevision, version, lease } of changes) {
    if (version === 0) contents.delete(text(key));
    else contents.set(text(key), [createRevision, modRevision, version, lease, text(value)].join(" "));
  }
  return contents;
}
