// The programs that keep a mirror of the store through all recoveries: a consumer of the change feed, and a client that
// lists and watches as etcd's manual says. Each keeps its position while it is away, and resumes from there.
import { must, text } from "@keelson/base";
import { followLines, storeSource } from "@keelson/change-feed";
import { createEtcdClient } from "@keelson/etcd-client";
import { type OwnedScope, RpcError, type Scope } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { allKeys } from "./contents.ts";
import type { Site } from "./site.ts";
import { check, type Run } from "./verdict.ts";

const retryMs = 300;

export abstract class Consumer {
  readonly name: string;
  readonly mirror = new Map<string, string>();
  /** The revision that the mirror stands for; 0 while it is incomplete. */
  revision = 0;
  /** What has ended the consumer. */
  failure: Error | undefined;
  protected readonly site: Site;
  protected readonly run: Run;
  #scope: OwnedScope | undefined;

  constructor(name: string, site: Site, run: Run) {
    this.name = name;
    this.site = site;
    this.run = run;
  }

  /** Follows the store that these machines run, until `disconnect`. */
  connect(machines: readonly number[]): void {
    this.disconnect();
    const onFailure = (_path: string, error: unknown): void => void (this.failure ??= error as Error);
    this.#scope = createScope(this.name, { clock: this.site.clock, onFailure });
    this.#scope.run("follow", (scope) => this.follow(machines, scope));
  }

  disconnect(): void {
    void this.#scope?.stop();
    this.#scope = undefined;
  }

  protected abstract follow(machines: readonly number[], scope: Scope): Promise<void>;
}

type FeedLine = {
  readonly type: string;
  readonly cursor: string;
  readonly revision: number;
  readonly reason?: string;
  readonly key?: string;
  readonly after?: { readonly value: string };
};

export class FeedConsumer extends Consumer {
  #cursor = "";
  #isInSnapshot = true;

  protected async follow(machines: readonly number[], scope: Scope): Promise<void> {
    const { rpcClient, clock } = this.site;
    const endpoints = machines.map((machine) => this.site.endpoint(machine));
    const store = createEtcdClient({ rpcClient, endpoints, tls: undefined, clock, telemetry: silentTelemetry });
    scope.onStop(() => store.close());
    const source = storeSource({ store, clock, prefixes: [], showSecrets: false });
    for await (const line of followLines(source, { cursor: this.#cursor, scope, onRetry: () => undefined }))
      this.#take(JSON.parse(line) as FeedLine);
  }

  #take({ type, cursor, revision, reason, key, after }: FeedLine): void {
    if (type === "reset") {
      this.run.count(`feed reset: ${reason}`);
      this.mirror.clear();
      this.#isInSnapshot = true;
    } else if (type === "synced") this.#isInSnapshot = false;
    else if (key !== undefined && after !== undefined) this.mirror.set(key, after.value);
    else if (key !== undefined) this.mirror.delete(key);
    this.#cursor = cursor;
    this.revision = this.#isInSnapshot ? 0 : revision;
  }
}

/** It knows nothing of lineages, so only revisions and compactions can tell it of a recovery. */
export class Watcher extends Consumer {
  readonly ambiguousRevisions = new Set<number>();
  /** The change that each revision stood for. The judge writes one key in each. */
  readonly #changes = new Map<number, string>();

  /** As a restart of the program. */
  forget(): void {
    this.disconnect();
    this.forgetChanges();
    this.revision = 0;
  }

  forgetChanges(): void {
    this.#changes.clear();
  }

  protected async follow(machines: readonly number[], scope: Scope): Promise<void> {
    while (!scope.stopped) {
      const machine = this.run.prng.pick(machines);
      try {
        if (this.revision === 0) await this.#list(machine, scope);
        if (!scope.stopped) await this.#watch(machine, scope);
      } catch (error) {
        if (!(error instanceof RpcError)) throw error;
        await scope.sleep(retryMs);
      }
    }
  }

  async #list(machine: number, scope: Scope): Promise<void> {
    const { header, kvs } = await this.site
      .channel(machine)
      .unary(etcdserverpb.KV.Range, allKeys, { timeoutMs: 1_000 });
    if (scope.stopped) return;
    this.mirror.clear();
    for (const kv of kvs) this.#see(kv, false);
    this.revision = must(header, "a response has a header").revision;
  }

  async #watch(machine: number, scope: Scope): Promise<void> {
    const stream = this.site.channel(machine).stream(etcdserverpb.Watch.Watch);
    const forget = scope.onStop(() => stream.cancel());
    try {
      stream.send({ createRequest: { ...allKeys, startRevision: this.revision + 1 } });
      for await (const { canceled, events } of stream.responses) {
        if (scope.stopped) return;
        if (canceled) {
          this.run.count("watch compacted");
          this.revision = 0;
          return;
        }
        for (const { type, kv } of events) {
          if (kv === undefined) continue;
          this.#see(kv, type === mvccpb.EventType.DELETE);
          this.revision = kv.modRevision;
        }
      }
    } finally {
      forget();
      stream.cancel();
    }
  }

  #see({ key, value, modRevision }: mvccpb.KeyValue, isDeleted: boolean): void {
    const change = isDeleted ? `the deletion of ${text(key)}` : `${text(key)}=${text(value)}`;
    const earlier = this.#changes.get(modRevision) ?? change;
    check(
      earlier === change || this.ambiguousRevisions.has(modRevision),
      "revisions",
      `${this.name} has seen revision ${modRevision} as ${earlier} and as ${change}`,
    );
    this.#changes.set(modRevision, change);
    if (isDeleted) this.mirror.delete(text(key));
    else this.mirror.set(text(key), text(value));
  }
}
