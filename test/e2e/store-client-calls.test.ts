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

/** Returns the library's warnings until the end of the test. Each is given only once in a process. */
function recordWarnings(): () => readonly string[] {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  return () => warn.mock.calls.map(([message]) => String(message));
}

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
      await expect(attempt({ if: [] })).rejects.toThrow('unknown field "if"');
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

    test("an unknown or empty option gets a warning that names it", async () => {
      const warnings = recordWarnings();
      const calls: Record<string, () => unknown> = {
        'Did you mean "guard"': () => store.put("warned", "", { gaurd: {} } as never),
        "the write is not fenced": () => store.delete("warned", { guard: undefined as never }),
        "the key does not expire": () => store.swap("warned", "", 0, { lease: undefined as never }),
        "the transaction is unconditional": () => store.transaction({ compare: [] }),
        "every key of the store": () => store.transaction({ failure: [{ deletePrefix: "" }] }),
        "the watch begins now": () => store.watch("warned", { fromRevision: undefined as never }).ready,
        'unknown option "revision"': () => store.watch("warned", { revision: 2 } as never).ready,
        'Did you mean "rangeEnd"': () =>
          store.call(api.KV.Txn, { success: [{ requestRange: { key: utf8("a"), range_end: utf8("b") } as never }] }),
        "only https endpoints are encrypted": () => another({ tls: {} }),
        'unknown option "cert"': () => another({ tls: { cert: "client.crt" } as never }),
        '"password" without "user"': () => another({ password: "secret" }),
      };
      for (const call of Object.values(calls)) await call();
      // A process gets each warning about a single option only once.
      const expected = Object.keys(calls).filter((text) => server === "Keelson" || text.includes("password"));
      expect(warnings()).toEqual(expected.map((text) => expect.stringContaining(text)));
      await expect(store.list("warned", { limit: -1 })).rejects.toThrow("limit must be a whole number");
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
      const warnings = recordWarnings();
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
      expect(warnings()).toEqual([]);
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

    test("closing a client ends its watches and locks", async () => {
      const client = another();
      const change = first(client.watch("nothing"));
      const lock = await client.lock("closed");
      client.close();
      expect([lock.signal.aborted, await change]).toEqual([true, undefined]);
      const closed = { code: "store.unavailable", retryable: false, cause: { code: "store.closed" } };
      await expect(client.put("nothing", "")).rejects.toMatchObject(closed);
      await expect(client.get("nothing")).rejects.toMatchObject(closed);
      expect(await outcomeOf(client.lock("nothing"))).toBe("store.closed");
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
