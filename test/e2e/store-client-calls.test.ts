// Proves each call of the client library against a real member and against etcd, also when a request or response is lost.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { must, text, utf8 } from "@keelson/base";
import { api, connect, type StoreClient, type StoreOptions, type Transaction } from "@keelson/client";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, storeMain, StoreMembers } from "../harness/store-members.ts";
import { onPath, temporaryDirectory } from "./local-cluster.ts";
import { LossyRelay } from "./lossy-relay.ts";

let endpoint: string;
let store: StoreClient;

const until = <T>(check: () => T | Promise<T>) => vi.waitFor(check, { timeout: 30_000, interval: 20 });
const untilKeys = (prefix: string, count: number) =>
  until(async () => expect(await store.list(prefix)).toHaveLength(count));
const untilAborted = (signal: AbortSignal) =>
  until(() => expect(signal.reason).toMatchObject({ code: "store.lease-lost" }));
/** Returns a call's result, or the code of its error. */
const outcomeOf = <T>(call: Promise<T>) => call.catch((error: { code: string }) => error.code);

async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

function another(options: Partial<StoreOptions> = {}): StoreClient {
  const client = connect({ endpoints: [endpoint], ...options });
  onTestFinished(() => client.close());
  return client;
}

/** Returns a connected client whose next bytes will be those of its next call. */
async function behindRelay(options: Partial<StoreOptions> = {}) {
  const relay = await LossyRelay.start(endpoint);
  onTestFinished(() => relay.close());
  const client = another({ endpoints: [relay.endpoint], ...options });
  await client.put("relay/connected", "");
  return { relay, client };
}

for (const [server, command] of Object.entries({ Keelson: [process.execPath, storeMain], etcd: ["etcd"] })) {
  describe.skipIf(server === "etcd" && !onPath("etcd"))(`on ${server}`, () => {
    let members: StoreMembers;
    let directory: string;
    /** What a write returns when its request or response is lost. Without client sessions, that cannot be known. */
    const afterLoss = (truth: boolean) => (server === "etcd" ? "store.uncertain" : truth);

    beforeAll(async () => {
      directory = temporaryDirectory("client");
      const urls = loopbackUrls(await freePorts(3));
      members = new StoreMembers({ directory, token: "client", urlsOf: () => urls });
      members.spawn(1, { cluster: [1], state: "new", command });
      endpoint = members.endpoint(1);
      store = connect({ endpoints: [endpoint] });
      await until(() => store.get("ready"));
    }, 60_000);

    afterAll(async () => {
      store.close();
      await members.stop();
      rmSync(directory, { recursive: true, force: true });
    });

    test("keys and values of any bytes come back exactly", async () => {
      const bytes = Uint8Array.of(0xff, 0x80, 0x01);
      const options = { encoding: "bytes" } as const;
      const changes = store.watch(Uint8Array.of(0xff), options);
      const reused = Buffer.from(bytes);
      const written = store.put(reused, reused);
      reused.fill(0);
      const entry = { key: bytes, value: bytes, revision: await written };
      expect(await store.get(bytes, options)).toEqual(entry);
      expect(await store.list(Uint8Array.of(0xff), options)).toEqual([entry]);
      expect(await first(changes)).toEqual({ kind: "put", ...entry });
    });

    test("a watch misses no write of its own client, and none of another once it is ready", async () => {
      const other = another();
      for (let i = 0; i < 40; i++) {
        const changes = store.watch("ready/");
        if (i >= 20) await changes.ready;
        const revision = await (i < 20 ? store : other).put("ready/key", "");
        expect(await first(changes)).toMatchObject({ revision });
      }
    });

    test("the pages of a range have one revision, after which a watch goes on", async () => {
      await store.transaction({ success: ["a", "b", "c"].map((value) => ({ put: `page/${value}`, value })) });
      const { revision, ...page } = await store.range("page/", { limit: 2, after: "before the prefix" });
      expect(page).toMatchObject({ entries: [{ value: "a" }, { value: "b" }], more: true });
      await store.delete("page/c");
      const last = await store.range("page/", { limit: 2, after: "page/b", revision });
      expect(last).toMatchObject({ entries: [{ value: "c" }], more: false, revision });
      expect(await first(store.watch("page/", { fromRevision: revision + 1 }))).toMatchObject({ kind: "delete" });
    });

    test("a transaction runs the branch that its comparisons choose", async () => {
      const key = "txn/from";
      const revision = await store.put(key, "5");
      const move: Transaction = {
        compare: [
          { key, revision },
          { key, operator: ">", value: "4" },
          { key, operator: "<", version: 2 },
          { key, operator: "!=", lease: 7n },
          { key: "txn/to", createRevision: 0 },
        ],
        success: [{ delete: key }, { put: "txn/to", value: "5" }, { list: "txn/" }],
        failure: [{ get: key }, { deletePrefix: "txn/" }],
      };
      const results = [{ deleted: 1 }, {}, { entries: [{ key: "txn/to" }] }];
      expect(await store.transaction(move)).toMatchObject({ succeeded: true, revision: revision + 1, results });
      expect(await store.transaction(move)).toMatchObject({
        succeeded: false,
        results: [{ entries: [] }, { deleted: 1 }],
      });
    });

    test("a mistake in the arguments is rejected by name, and writes nothing", async () => {
      const success = [{ put: "mistake", value: "" }];
      const attempt = (transaction: object, options = {}) => store.transaction({ success, ...transaction }, options);
      await expect(attempt({ if: [] })).rejects.toThrow('no option "if"');
      await expect(attempt({ compare: [{ key: "k", modRevision: 1 }] })).rejects.toThrow("[modRevision]");
      await expect(attempt({ compare: [{ key: "k", revision: undefined }] })).rejects.toThrow("not undefined");
      await expect(attempt({ failure: [{ deletePrefix: undefined }] })).rejects.toThrow("not undefined");
      await expect(attempt({}, { encoding: "hex" })).rejects.toThrow('not "hex"');
      await expect(store.lock("mistake", { ttlSeconds: 0.5 })).rejects.toThrow("ttlSeconds");
      expect(await store.list("mistake")).toEqual([]);
    });

    test("an empty key and a key that is written twice have codes of their own", async () => {
      const put = { put: "twice", value: "" };
      expect(await outcomeOf(store.put("", ""))).toBe("store.empty-key");
      expect(await outcomeOf(store.transaction({ success: [put, put] }))).toBe("store.duplicate-key");
    });

    test("a guard fences both branches of a transaction, and no call ignores one", async () => {
      const lock = await store.lock("fence");
      const { guard } = lock;
      const create: Transaction = {
        compare: [{ key: "fenced", revision: 0 }],
        success: [{ put: "fenced", value: "created" }],
        failure: [{ get: "fenced" }, { delete: "fenced" }],
      };
      const { succeeded, revision } = await store.transaction(create, { guard });
      expect(succeeded).toBe(true);
      expect(await store.transaction(create, { guard })).toMatchObject({
        succeeded: false,
        results: [{ entries: [{ revision }] }, { deleted: 1 }],
      });
      await lock.release();
      expect(await outcomeOf(store.transaction(create, { guard }))).toBe("store.fenced");
      const request = { key: utf8("fenced") };
      const misplaced = [
        () => store.transaction({ ...create, guard } as never),
        () => store.transaction({ success: [{ put: "fenced", value: "", guard } as never] }),
        () => store.put("fenced", "", guard as never),
        () => store.put("fenced", "", { guard: lock as never }),
        () => store.call(api.KV.Put, request, { guard } as never),
        () => store.call(api.KV.Put, { ...request, guard } as never),
        () => store.get("fenced", { guard } as never),
      ];
      for (const call of misplaced) await expect(call()).rejects.toThrow(TypeError);
      expect(await store.get("fenced")).toBeUndefined();
    });

    test("an unknown or empty option is a TypeError that names it, and changes nothing", async () => {
      const key = "rejected";
      const revision = await store.put(key, "kept");
      await using lock = await store.lock("rejected-lock");
      const calls: readonly (readonly [string, () => unknown])[] = [
        ["guard: lock.guard", () => store.put(key, "", { lock } as never)],
        ['Did you mean "guard"', () => store.put(key, "", { gaurd: {} } as never)],
        ["the write is not fenced", () => store.delete(key, { guard: undefined as never })],
        ["the key does not expire", () => store.swap(key, "", revision, { lease: undefined as never })],
        ["must be a bigint", () => store.put(key, "", { lease: Number(lock.lease) as never })],
        ["the transaction is unconditional", () => store.transaction({ compare: [], success: [{ delete: key }] })],
        ["every key of the store", () => store.transaction({ success: [{ deletePrefix: "" }] })],
        ["every key of the store", () => store.transaction({ success: [{ deletePrefix: new Uint8Array() }] })],
        ["the watch begins now", () => store.watch(key, { fromRevision: undefined as never })],
        ['no option "revision"', () => store.watch(key, { revision: 2 } as never)],
        ["revision must be a whole number", () => store.get(key, { revision: "" as never })],
        ["limit must be a whole number", () => store.list(key, { limit: -1 })],
        ['Did you mean "rangeEnd"', () => store.call(api.KV.Range, { key: utf8(key), range_end: utf8("z") } as never)],
        ["Put.value has the wrong type", () => store.call(api.KV.Put, { key: utf8(key), value: "text" as never })],
        [
          "compare.0.target has the wrong type",
          () => store.call(api.KV.Txn, { compare: [{ target: "MOD" as never }] }),
        ],
        ["only https endpoints are encrypted", () => another({ tls: {} })],
        ['no option "cert"', () => another({ tls: { cert: "client.crt" } as never })],
        ["is not encrypted", () => another({ endpoints: [`http://${endpoint}`], tls: { ca: "ca.crt" } })],
        ['"password" needs "user"', () => another({ password: "secret" })],
      ];
      for (const [message, call] of calls)
        await expect(async () => call(), message).rejects.toMatchObject({
          name: "TypeError",
          message: expect.stringContaining(message),
        });
      expect(await store.get(key)).toEqual({ key, value: "kept", revision });
    });

    test("nothing is decoded or encoded with a loss", async () => {
      const notUtf8 = { code: "store.not-text", message: expect.stringContaining('{ encoding: "bytes" }') };
      const bytes = Uint8Array.of(0xc3, 0x28);
      const changes = store.watch("binary/");
      await store.put("binary/value", bytes);
      await store.put(Uint8Array.of(...utf8("binary-key/"), ...bytes), "text");
      await using _leadership = await store.campaign("binary-election", bytes);
      const reads = [
        () => store.get("binary/value"),
        () => store.list("binary-key/"),
        () => store.transaction({ success: [{ get: "binary/value" }] }),
        () => store.leader("binary-election"),
        () => first(store.observe("binary-election")),
        () => first(changes),
      ];
      for (const read of reads) await expect(read()).rejects.toMatchObject(notUtf8);

      const written = await store.transaction({
        success: [{ put: "binary/text", value: "\ufeff\ufffd" }, { get: "binary/value" }],
      });
      expect(() => written.results[1]?.entries).toThrow("encoding");
      expect(await store.get("binary/text")).toMatchObject({ value: "\ufeff\ufffd", revision: written.revision });

      const half = "😀".slice(0, 1);
      const writes = [
        () => store.put("binary/half", half),
        () => store.delete(half),
        () => store.lock(half),
        () => store.call(api.Auth.RoleAdd, { name: half }),
      ];
      for (const write of writes) await expect(write()).rejects.toThrow(TypeError);
    });

    test("a watch of revisions gives a transaction's changes together, with the previous values", async () => {
      const created = await store.put("together/a", "1");
      const revisions = store.watchRevisions("together/", { previous: true, fromRevision: created });
      const { revision } = await store.transaction({
        success: [
          { put: "together/a", value: "2" },
          { put: "together/b", value: "3" },
        ],
      });
      await store.transaction({ success: [{ deletePrefix: "together/" }] });
      const seen: string[][] = [];
      for await (const { changes } of revisions)
        if (seen.push(changes.map(({ kind, key, previous }) => `${kind} ${key} ${previous?.value}`)) === 3) break;
      expect(seen).toEqual([
        ["put together/a undefined"],
        ["put together/a 1", "put together/b undefined"],
        ["delete together/a 2", "delete together/b 3"],
      ]);
      // etcd has then lost the previous value, and the store has not.
      await store.call(api.KV.Compact, { revision, physical: true });
      const change = await outcomeOf(first(store.watch("together/", { previous: true, fromRevision: revision })));
      if (change !== "store.compacted") expect(change).toMatchObject({ previous: { value: "1", revision: created } });
    });

    test("tryLock takes a free lock, also after a lost response, and leaves nothing behind otherwise", async () => {
      const { relay, client } = await behindRelay();
      const lease = await client.lease({ ttlSeconds: 600 });
      void relay.lose("responses");
      const trying = client.tryLock("try", { lease });
      await untilKeys("try/", 1);
      relay.reset();
      const held = await trying;
      expect([await store.tryLock("try"), await client.tryLock("try", { lease })]).toEqual([undefined, undefined]);
      expect(await store.list("try/")).toMatchObject([{ key: held?.guard.key }]);
      await lease.revoke();
      const winners = (await Promise.all([1, 2, 3, 4].map(() => store.tryLock("try")))).flatMap((lock) => lock ?? []);
      expect(winners).toHaveLength(1);
      await winners[0]?.release();
    });

    test("locks that share a lease exclude each other, are released one by one, and end with it", async () => {
      const lease = await store.lease();
      const [a, b] = await Promise.all([store.lock("shared/a", { lease }), store.campaign("shared/b", "", { lease })]);
      const waiting = store.lock("shared/a", { lease });
      await untilKeys("shared/a/", 2);
      expect(await Promise.race([waiting, sleep(100, "waiting")])).toBe("waiting");
      await a.release();
      const next = await waiting;
      expect(next.token).toBeGreaterThan(a.token);
      expect([a, b, next, lease].map(({ signal }) => signal.aborted)).toEqual([true, false, false, false]);
      await expect(another().lock("shared/c", { lease })).rejects.toThrow("the same client");
      await expect(store.lock("shared/c", { lease, ttlSeconds: 5 })).rejects.toThrow("leave ttlSeconds out");
      await lease.revoke();
      await Promise.all([untilAborted(b.signal), untilAborted(next.signal), next.release()]);
      expect(await store.list("shared/")).toEqual([]);
    });

    test("a shared lease keeps no key of a failed release, or of a request that arrives late", async () => {
      const { relay, client } = await behindRelay();
      const lease = await client.lease({ ttlSeconds: 600 });
      const lock = await client.lock("late", { lease });
      const lost = relay.lose("requests");
      const impatient = new AbortController();
      const released = outcomeOf(lock.release({ signal: impatient.signal }));
      await lost;
      impatient.abort();
      expect(await released).toBe("store.uncertain");
      relay.reset();
      await untilKeys("late/", 0);

      await client.put("relay/connected", "");
      void relay.lose("responses");
      const giveUp = new AbortController();
      const gaveUp = outcomeOf(client.lock("late", { lease, signal: giveUp.signal }));
      const key = await until(async () => must((await store.list("late/"))[0], "it has arrived").key);
      giveUp.abort({ code: "mine" });
      relay.reset();
      expect(await gaveUp).toBe("mine");
      await untilKeys("late/", 0);
      // The client has had no response, so for all that it knows, its request takes effect only now.
      await store.put(key, "", { lease: lease.id });
      await untilKeys("late/", 0);
      await lease.revoke();
    });

    test("raw calls and streams have etcd's messages", async () => {
      await store.call(api.KV.Txn, { compare: [{ key: utf8("raw"), target: api.CompareTarget.MOD, modRevision: 0 }] });
      const key = utf8("raw");
      const startRevision = await store.put(key, "old");
      const { prevKv, header } = await store.call(api.KV.Put, { key, value: utf8("new"), prevKv: true });
      expect([prevKv?.modRevision, header?.revision]).toEqual([startRevision, startRevision + 1]);
      const deleted = await store.call(api.KV.DeleteRange, { key, prevKv: true });
      expect(deleted.prevKvs.map(({ value }) => text(value))).toEqual(["new"]);
      const types: number[] = [];
      for await (const { events } of store.stream(api.Watch.Watch, [{ createRequest: { key, startRevision } }]))
        if (types.push(...events.map(({ type }) => type)) === 3) break;
      expect(types).toEqual([0, 0, 1]);
      await expect(store.call(api.Watch.Watch, {})).rejects.toThrow("use stream(");
    });

    test.for(["existing", "new"])("two swaps of one %s key to the same value have one winner", async (state) => {
      const { relay, client } = await behindRelay();
      const key = `swap/${state}`;
      const revision = state === "new" ? 0 : await store.put(key, "free");
      const lost = relay.lose("requests");
      const loser = outcomeOf(client.swap(key, "taken", revision));
      await lost;
      expect(await store.swap(key, "taken", revision)).toBe(true);
      relay.reset();
      expect(await loser).toBe(afterLoss(false));
    });

    const writes: Record<string, (client: StoreClient, key: string, revision: number) => Promise<boolean>> = {
      put: async (client, key, revision) => (await client.put(key, "lost")) === revision + 1,
      swap: (client, key, revision) => client.swap(key, "lost", revision),
      delete: (client, key) => client.delete(key),
      transaction: async (client, key) => (await client.transaction({ success: [{ delete: key }] })).succeeded,
      DeleteRange: async (client, key) => (await client.call(api.KV.DeleteRange, { key: utf8(key) })).deleted === 1,
    };
    test.for(Object.entries(writes))("%s with a lost response leaves a later write alone", async ([key, write]) => {
      const { relay, client } = await behindRelay();
      const revision = await store.put(key, "first");
      void relay.lose("responses");
      const outcome = outcomeOf(write(client, key, revision));
      await until(async () => expect((await store.get(key))?.value).not.toBe("first"));
      await store.put(key, "later");
      relay.reset();
      expect(await outcome).toBe(afterLoss(true));
      expect(await store.get(key)).toEqual({ key, value: "later", revision: revision + 2 });
    });

    test("a lease is granted once and revoked although the responses are lost", async () => {
      const { relay, client } = await behindRelay();
      const leases = async () => (await store.call(api.Lease.LeaseLeases, {})).leases;
      void relay.lose("responses");
      const granting = client.call(api.Lease.LeaseGrant, { TTL: 600 });
      await until(async () => expect(await leases()).toHaveLength(1));
      relay.reset();
      const { ID, TTL } = await granting;
      expect([await leases(), TTL]).toEqual([[{ ID }], 600]);
      void relay.lose("responses");
      const revoking = client.call(api.Lease.LeaseRevoke, { ID });
      await until(async () => expect(await leases()).toEqual([]));
      relay.reset();
      await revoking;
      await expect(client.call(api.Lease.LeaseRevoke, { ID })).rejects.toThrow("lease not found");
    });

    test("an abort ends every kind of call, and leaves a write that was sent uncertain", async () => {
      const { relay, client } = await behindRelay();
      const controller = new AbortController();
      const options = { signal: controller.signal };
      const changes = store.watch("abort", options);
      await changes.ready;
      const lost = relay.lose("requests");
      const put = outcomeOf(client.put("abort", "", options));
      const others = [client.get("abort", options), client.lock("abort", options), first(changes)].map(
        outcomeOf<unknown>,
      );
      await lost;
      controller.abort({ code: "mine" });
      expect(await Promise.all([put, ...others])).toEqual(["store.uncertain", "mine", "mine", "mine"]);
      expect(await outcomeOf(store.put("abort", "", options))).toBe("mine");
      expect(await store.list("abort")).toEqual([]);
    });

    test("a lease renews itself, and a holder that is cut off is told before the next one gets the lock", async () => {
      const { relay, client } = await behindRelay();
      const lease = await store.lease({ ttlSeconds: 3 });
      await store.put("renewed", "", { lease: lease.id });
      const old = await client.lock("cut", { ttlSeconds: 4 });
      void relay.lose("requests");
      const next = await store.lock("cut");
      expect(old.signal.reason).toMatchObject({ code: "store.lease-lost" });
      expect(next.token).toBeGreaterThan(old.token);
      expect([lease.signal.aborted, (await store.list("renewed")).length]).toEqual([false, 1]);
      relay.reset();
      await old.release();
      expect(await outcomeOf(client.put("guarded", "old", { guard: old.guard }))).toBe("store.fenced");
      expect(await store.swap("guarded", "next", 0, { guard: next.guard })).toBe(true);
      expect(await store.swap("guarded", "again", 0, { guard: next.guard })).toBe(false);
      await Promise.all([next.release(), lease.revoke()]);
      expect(await store.get("renewed")).toBeUndefined();
    });

    test("contenders that give up or lose their key leave the queue, and pass no lock on", async () => {
      const holder = await store.lock("queue");
      const impatient = new AbortController();
      const gaveUp = outcomeOf(store.lock("queue", { signal: impatient.signal }));
      await untilKeys("queue/", 2);
      const changes = store.watch("queue/");
      const removed = outcomeOf(store.lock("queue"));
      const key = (await first(changes))?.key ?? "";
      const last = store.lock("queue");
      await untilKeys("queue/", 4);
      await store.delete(key);
      impatient.abort({ code: "mine" });
      expect([await gaveUp, await removed]).toEqual(["mine", "store.lease-lost"]);
      await untilKeys("queue/", 2);
      expect(await Promise.race([last, sleep(100, "waiting")])).toBe("waiting");
      await store.delete(holder.guard.key);
      await untilAborted(holder.signal);
      await (await last)[Symbol.asyncDispose]();
      expect(await store.list("queue/")).toEqual([]);
    });

    test.skipIf(!onPath("etcdctl"))("an election is shared with etcdctl (skipped without it)", async () => {
      const leaders = store.observe("elect")[Symbol.asyncIterator]();
      expect(await leaders.next()).toEqual({ done: false, value: undefined });
      const ours = await store.campaign("elect", "ours");
      expect((await leaders.next()).value).toMatchObject({ value: "ours", token: ours.token });
      const etcdctl = spawn("etcdctl", [`--endpoints=${endpoint}`, "elect", "elect", "theirs"]);
      onTestFinished(() => void etcdctl.kill("SIGKILL"));
      await untilKeys("elect/", 2);
      await ours.proclaim("still ours");
      expect((await leaders.next()).value).toMatchObject({ value: "still ours", token: ours.token });
      expect(etcdctl.stdout.read()).toBeNull();
      await Promise.all([once(etcdctl.stdout, "data"), ours.resign()]);
      expect((await leaders.next()).value).toMatchObject({ value: "theirs" });
      expect(await outcomeOf(ours.proclaim("late"))).toBe("store.fenced");
      const again = store.campaign("elect", "ours again");
      etcdctl.kill("SIGINT");
      const { token, resign } = await again;
      expect(await store.leader("elect")).toMatchObject({ value: "ours again", token });
      await resign();
    });

    test("a closed client throws store.closed from every call, also from those that were waiting", async () => {
      const { relay, client } = await behindRelay();
      const lease = await client.lease();
      const lock = await client.lock("closed");
      const shared = await client.lock("closed-shared", { lease });
      const leadership = await client.campaign("closed-election", "");
      const changes = client.watch("nothing");
      await changes.ready;
      const waiting = [first(changes), client.lock("closed"), client.lock("closed", { lease })].map(outcomeOf<unknown>);
      await untilKeys("closed/", 3);
      const calls = [
        () => client.get("nothing"),
        () => client.list("nothing"),
        () => client.range("nothing"),
        () => client.transaction({ success: [{ get: "nothing" }] }),
        () => client.call(api.Cluster.MemberList, {}),
        () => client.lease(),
        () => client.tryLock("nothing"),
        () => client.campaign("nothing", ""),
        () => client.leader("nothing"),
        () => first(client.observe("nothing")),
        () => first(client.stream(api.Watch.Watch, [])),
        () => first(client.watchRevisions("nothing")),
        () => client.watch("nothing").ready,
      ];
      const lost = relay.lose("responses");
      waiting.push(...calls.map((call) => outcomeOf<unknown>(call())));
      await lost;
      client.close();
      const writes = [
        () => client.put("nothing", ""),
        () => client.swap("nothing", "", 0),
        () => client.delete("nothing"),
        () => leadership.proclaim(""),
        () => lock.release(),
        () => shared.release(),
        () => lease.revoke(),
      ];
      const outcomes = await Promise.all([
        ...waiting,
        ...[...calls, ...writes].map((call) => outcomeOf<unknown>(call())),
      ]);
      expect(outcomes).toEqual(outcomes.map(() => "store.closed"));
      expect([lease.signal.aborted, lock.signal.aborted]).toEqual([true, true]);
    });

    test("a write that the closing interrupts is uncertain only if it was sent", async () => {
      const { relay, client } = await behindRelay();
      const lost = relay.lose("responses");
      const sent = client.put("closed-write", "").catch((error: unknown) => error);
      await lost;
      await untilKeys("closed-write", 1);
      client.close();
      expect(await sent).toMatchObject({ code: "store.uncertain", cause: { code: "store.closed" } });

      const [port] = await freePorts(1);
      const unconnected = another({ endpoints: [`127.0.0.1:${port}`] });
      const unsent = outcomeOf(unconnected.put("closed-write", ""));
      await sleep(100);
      unconnected.close();
      expect(await unsent).toBe("store.closed");
    });

    test("a user of one prefix locks and watches there, with a new token if needed, and is denied elsewhere", async () => {
      const perm = { permType: 2, key: utf8("relay/"), rangeEnd: utf8("relay0") };
      for (const name of ["root", "app"]) {
        await store.call(api.Auth.UserAdd, { name, password: "secret" });
        await store.call(api.Auth.RoleAdd, { name });
        await store.call(api.Auth.UserGrantRole, { user: name, role: name });
      }
      await store.call(api.Auth.RoleGrantPermission, { name: "app", perm });
      await store.call(api.Auth.AuthEnable, {});
      const root = another({ user: "root", password: "secret" });
      const { relay, client } = await behindRelay({ user: "app", password: "secret" });
      await (await client.lock("relay/lock")).release();
      await expect(first(client.watch("elsewhere", { fromRevision: 1 }))).rejects.toThrow("permission denied");
      const watch = client.watch("relay/");
      await watch.ready;
      await root.call(api.Auth.UserChangePassword, { name: "app", password: "secret" }); // ends its tokens
      await root.put("relay/key", "seen");
      const changes = watch[Symbol.asyncIterator]();
      expect((await changes.next()).value).toMatchObject({ value: "seen" });
      await root.call(api.Auth.UserRevokeRole, { name: "app", role: "app" });
      relay.reset();
      await expect(changes.next()).rejects.toThrow("permission denied");
    });
  });
}
