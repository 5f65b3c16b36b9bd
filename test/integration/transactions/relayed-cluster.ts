// Two API servers on the store's state machine, each with the real store client. A relay between them lets a test lose or
// delay one transaction, and act in between. The store offers only etcd's API, so the client has no session.
import { createPrng, text } from "@keelson/base";
import { checkTxn, txnOpsMaxDefault } from "@keelson/etcd";
import { createEtcdClient } from "@keelson/etcd-client";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { etcdserverpb, mvccpb, type RevisionRecord } from "@keelson/wire";
import { Harness, rangeRequest, responseOf } from "../../../libs/store/etcd/test/harness.ts";
import { assemble } from "../../../services/apiserver/src/assemble.ts";
import { parseApiserverConfig } from "../../../services/apiserver/src/config.ts";
import type { ApiServer } from "../../../services/apiserver/src/server.ts";
import { startExchange, type TestAnswer, testWorld } from "../../../services/apiserver/src/testing/test-server.ts";

export const core = "/api/v1/namespaces/default";

/** `meanwhile` runs before the client learns of the loss, or before the delayed request arrives. */
type Fault = {
  readonly kind: "lose-request" | "lose-response" | "delay";
  /** The fault hits the next transaction that writes a key with this text in it. */
  readonly key: string;
  readonly meanwhile?: () => Promise<unknown>;
};

const { TxnRequest, TxnResponse, KV } = etcdserverpb;
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export class RelayedCluster {
  readonly clock = createVirtualClock(nextTurn);
  readonly store = new Harness();
  readonly log: RevisionRecord[] = [];
  readonly a: RelayedServer;
  readonly b: RelayedServer;

  constructor(flags: readonly string[]) {
    this.a = new RelayedServer(this, "a", flags);
    this.b = new RelayedServer(this, "b", flags);
  }

  static async start(...flags: readonly string[]): Promise<RelayedCluster> {
    const cluster = new RelayedCluster(flags);
    const created = await cluster.a.send("POST", "/api/v1/namespaces", { metadata: { name: "default" } });
    if (created.code !== 201) throw new Error(created.text());
    return cluster;
  }

  get revision(): number {
    return this.log.at(-1)?.revision ?? 1;
  }

  /** The keys that each revision after `revision` changed, without `/registry/`. */
  keysAfter(revision: number): string[][] {
    return this.log
      .filter((record) => record.revision > revision)
      .map(({ events }) => events.map(({ key }) => text(key).slice("/registry/".length)));
  }

  /** Lets time pass until the work is done, for a client that backs off or waits for a cache. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const result = work.finally(() => (isDone = true));
    for (let step = 0; step < 5_000; step++) {
      if (isDone) return result;
      await nextTurn();
      await this.clock.advance(5);
    }
    throw new Error("the work did not finish");
  }

  transact(request: etcdserverpb.TxnRequest): etcdserverpb.TxnResponse {
    const malformed = checkTxn(request, { maxTxnOps: txnOpsMaxDefault });
    if (malformed !== undefined) throw new RpcError(rpcStatus.invalidArgument, malformed.text);
    const result = this.store.apply({ txn: request });
    const { record } = result;
    if (record !== undefined) {
      const events = record.events.map(({ type, kv }) => ({ ...kv, type }));
      this.log.push({ revision: record.revision, term: record.term, prev: new Map(), cause: undefined, events });
    }
    for (const server of [this.a, this.b]) if (!server.isLagging) server.catchUp();
    const header = { revision: this.revision };
    return TxnResponse.decode(TxnResponse.encode({ ...responseOf(result, "txn").message, header }));
  }

  range(request: object): object {
    const answer = this.store.state.range(rangeRequest(request));
    if (!answer.ok) throw new RpcError(rpcStatus.outOfRange, answer.error.text);
    const kvs = answer.value.kvs.map((bytes) => mvccpb.KeyValue.decode(bytes));
    return { ...answer.value, kvs, header: { revision: this.revision } };
  }
}

export class RelayedServer {
  readonly server: ApiServer;
  /** Undefined again once it has hit. */
  fault: Fault | undefined;
  /** While this is set, the cache receives nothing. */
  isLagging = false;
  /** Transactions that are sent together arrive in reverse order. */
  isReordering = false;
  /** How often transactions were sent together. Each such group costs a real store one sync. */
  roundTrips = 0;
  /** The requests that this server has sent to the store. */
  readonly calls: ("read" | "transaction")[] = [];
  readonly #cluster: RelayedCluster;
  readonly #inFlight: (() => void)[] = [];

  constructor(cluster: RelayedCluster, name: string, flags: readonly string[]) {
    this.#cluster = cluster;
    const required = ["--etcd-servers=relay", "--tls-cert-file=x", "--tls-private-key-file=x"];
    const simple = ["--disable-admission-plugins=ServiceAccount", "--enable-priority-and-fairness=false"];
    const parsed = parseApiserverConfig([...required, ...simple, ...flags], {});
    if (!parsed.ok) throw new Error(parsed.problems.join("; "));
    const prng = createPrng(name);
    const entropy = { bytes: (length: number) => Uint8Array.from({ length }, () => prng.below(256)) };
    const world = { ...testWorld(cluster.clock), entropy };
    const unary = ({ path }: { path: string }, request: object): Promise<object> => this.#relay(path, request);
    const rpcClient = { connect: () => ({ unary, close: () => undefined }) as unknown as RpcChannel };
    const store = createEtcdClient({
      ...world,
      rpcClient,
      endpoints: ["http://relay:1", "http://relay:2"],
      tls: undefined,
    });
    const running = assemble(world, parsed.config, store, new Map());
    running.setBootstrapped();
    this.server = running.server;
    this.server.cache.reset([], 1);
  }

  catchUp(): void {
    this.isLagging = false;
    const { cache } = this.server;
    for (const record of this.#cluster.log) if (record.revision > cache.revision) cache.apply(record);
  }

  /** The body of a PATCH is a JSON patch if it is an array, and else a merge patch. */
  async send(method: string, path: string, body?: object): Promise<TestAnswer> {
    const patchType = Array.isArray(body) ? "json-patch+json" : "merge-patch+json";
    const headers = { "content-type": `application/${method === "PATCH" ? patchType : "json"}` };
    const exchange = startExchange(this.server, { method, path, body, headers });
    await exchange.handled;
    return exchange;
  }

  async read(path: string): Promise<Record<string, unknown>> {
    return (await this.send("GET", path)).json();
  }

  async #relay(path: string, message: object): Promise<object> {
    this.calls.push(path === KV.Range.path ? "read" : "transaction");
    if (path === KV.Range.path) return this.#cluster.range(message);
    if (path !== KV.Txn.path) throw new RpcError(rpcStatus.unimplemented, `unknown method ${path}`);
    const request = TxnRequest.decode(TxnRequest.encode(message));
    await this.#travel();
    const { fault } = this;
    const keys = request.success.flatMap(
      (operation) => (operation.requestPut ?? operation.requestDeleteRange)?.key ?? [],
    );
    if (fault === undefined || !keys.some((key) => text(key).includes(fault.key)))
      return this.#cluster.transact(request);
    this.fault = undefined;
    if (fault.kind === "lose-response") this.#cluster.transact(request);
    await fault.meanwhile?.();
    if (fault.kind === "delay") return this.#cluster.transact(request);
    throw new RpcError(rpcStatus.unavailable, "connection reset");
  }

  #travel(): Promise<void> {
    if (this.#inFlight.length === 0)
      setImmediate(() => {
        this.roundTrips++;
        const group = this.#inFlight.splice(0);
        for (const arrive of this.isReordering ? group.reverse() : group) arrive();
      });
    return new Promise((resolve) => this.#inFlight.push(resolve));
  }
}
