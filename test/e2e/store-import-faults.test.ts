// Proves what an import reports when a real etcd changes at the worst moment. The import runs in this process, so that
// a test can act just before one of its requests.
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { must, utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { parseStoreUrl } from "@keelson/replication";
import { importClient } from "@keelson/service-store";
import { firstIdentity, identityFile } from "@keelson/service-store/member";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { importOnNode } from "../../services/cli/src/commands/store-import.ts";
import { type ImportLab, startImportLab } from "../harness/store-import.ts";
import { eventually, onPath, runCommand } from "./local-cluster.ts";

const { KV, Lease, Watch } = etcdserverpb;

let lab: ImportLab;
let imports = 0;

const put = async (key: string, lease = 0n, value = ""): Promise<number> =>
  (await lab.etcd.channel(0).unary(KV.Put, { key: utf8(key), value: utf8(value), lease })).header?.revision ?? 0;

/** `before` is awaited before each request to etcd, with its path and the number of such requests so far. */
function startImport(before: (path: string, count: number) => Promise<unknown> | false) {
  const real = createGrpcClient().connect(lab.etcd.endpoint(0), undefined);
  const paths: string[] = [];
  const note = async (path: string): Promise<unknown> => {
    paths.push(path);
    return before(path, paths.filter((other) => other === path).length);
  };
  const etcd: RpcChannel = {
    unary: (method, request, options) => note(method.path).then(() => real.unary(method, request, options)),
    stream: (method, options) => {
      const stream = real.stream(method, options);
      const noted = note(method.path);
      return {
        responses: stream.responses,
        send: (message) => Boolean(noted.then(() => stream.send(message))),
        end: () => void noted.then(() => stream.end()),
        drained: () => stream.drained(),
        cancel: () => stream.cancel(),
      };
    },
    close: () => real.close(),
  };
  const url = must(parseStoreUrl(lab.store.peerUrl(1)), "it is a URL");
  const dataDir = join(lab.directory, `import-${++imports}`);
  mkdirSync(dataDir);
  const initialCluster = [{ name: "m1", peerUrls: [url.text] }];
  const ready = Promise.withResolvers<void>();
  const ended = importOnNode({
    etcd,
    name: "m1",
    dataDir,
    initialCluster,
    identity: firstIdentity({ initialCluster, advertisePeerUrls: [url.text], token: "new" }),
    listenUrls: [url],
    peerTls: undefined,
    onPhase: ({ phase }) => phase === "ready" && ready.resolve(),
    onWarning: () => undefined,
  });
  const connect = () => {
    const channel = createGrpcClient().connect(url.address, undefined);
    onTestFinished(() => channel.close());
    return { ...importClient(channel, { url: url.text, timeoutMs: 60_000 }), hangUp: () => channel.close() };
  };
  const client = connect();
  return {
    ended,
    paths,
    isComplete: () => existsSync(join(dataDir, identityFile)),
    ready: () => Promise.race([ready.promise, ended]),
    connect,
    client,
    switch: async (quietMs = 0) => {
      await Promise.race([ready.promise, ended]);
      return client.switch({ quietMs });
    },
  };
}

// An attempt to switch lists the leases three times: to copy them, before its commit, and after it.
const listsLeases = Lease.LeaseLeases.path;

describe.skipIf(!onPath("etcd"))("an import", () => {
  beforeAll(async () => void (lab = await startImportLab()));
  afterAll(() => lab.stop());

  test("refuses a switch during which etcd is written, goes on, and only reads", async () => {
    const running = startImport((path, count) => path === listsLeases && count === 2 && put("forgotten"));
    await expect(running.switch()).rejects.toThrow(
      'etcd was written during the switch: revision 2 changed "forgotten"',
    );
    expect(running.isComplete()).toBe(false);
    expect(await running.switch()).toMatchObject({ revision: 2, keys: 1 });
    await running.ended;
    expect(running.isComplete()).toBe(true);
    const reads = /\/(Range|Txn|Watch|Snapshot|LeaseLeases|LeaseTimeToLive|AuthStatus|UserList|RoleList)$/;
    expect(running.paths.filter((path) => !reads.test(path))).toEqual([]);
    expect(await put("next")).toBe(3);
  });

  test("reports a write that came after its commit", async () => {
    const running = startImport((path, count) => path === listsLeases && count === 3 && put("late"));
    await expect(running.switch()).rejects.toMatchObject({ code: "import.late-write" });
    await running.ended;
  });

  test("takes in the end of a lease during the switch", async () => {
    const old = lab.etcd.channel(0);
    const { ID } = await old.unary(Lease.LeaseGrant, { TTL: 600 });
    const revision = await put("event", ID);
    const running = startImport(
      (path, count) => path === listsLeases && count === 2 && old.unary(Lease.LeaseRevoke, { ID }),
    );
    expect(await running.switch()).toMatchObject({ revision: revision + 1, leases: 0 });
    await running.ended;
  });

  test("waits for a quiet period, names a writer that was not stopped, and loses no progress", async () => {
    const hourMs = 3_600_000;
    const running = startImport(() => false);
    await running.ready();
    await put("leases/apiserver");
    await put("masterleases/10.0.0.1");
    const { keys, waitMs } = await running.client.quietness({ quietMs: hourMs });
    expect(keys).toBe('"masterleases/10.0.0.1", "leases/apiserver"');
    expect(waitMs).toBeGreaterThan(hourMs / 2);
    let refusal: unknown;
    running.switch(hourMs).catch((error: unknown) => (refusal = error));
    await eventually("the refusal", () => put("leases/apiserver").then(() => refusal !== undefined));
    expect(refusal).toMatchObject({
      code: "import.written",
      message: expect.stringContaining('in the last 1h0m0s: "leases/apiserver", "masterleases/10.0.0.1"'),
    });
    expect(running.isComplete()).toBe(false);
    await running.switch(200);
    await running.ended;
    expect(running.paths.filter((path) => path.endsWith("/Snapshot"))).toHaveLength(1);
  });

  test("does not switch when its command is interrupted", async () => {
    const hangUp = (): Promise<unknown> => {
      command.hangUp();
      // This call arrives after the cancellation.
      return running.connect().status({});
    };
    const running = startImport((path, count) => path === listsLeases && count === 1 && hangUp());
    const command = running.connect();
    await running.ready();
    await expect(command.switch({ quietMs: 0 })).rejects.toMatchObject({ code: "import.uncertain" });
    // A member does not say this while it takes part in a switch.
    await eventually("the end of the switch", () => running.client.quietness({}));
    expect(running.isComplete()).toBe(false);
    await eventually("another switch", () => running.switch());
    await running.ended;
  });

  test.for([0, 2])("finds that etcd was restored during a pause, and written to %i revisions past it", async (more) => {
    const snapshot = join(lab.directory, `before-${more}.db`);
    await runCommand("etcdctl", [`--endpoints=${lab.etcd.endpoint(0)}`, "snapshot", "save", snapshot]);
    // Both histories have the same keys, revisions and versions, and the same last event.
    const write = async (value: string, others: number): Promise<void> => {
      await eventually("etcd", () => lab.etcd.channel(0).unary(KV.Range, { key: utf8("owner") }));
      await put("owner", 0n, value);
      for (let i = 0; i < others; i++) await put("other");
    };
    await write("old", 1);
    let pause: Promise<void> | false = false;
    const running = startImport(() => pause);
    await running.ready();
    pause = lab.restoreEtcd(snapshot).then(() => write("new", 1 + more));
    await pause;
    const [switched, ended] = await Promise.allSettled([running.client.switch({ quietMs: 0 }), running.ended]);
    expect(switched.status).toBe("rejected");
    expect(ended).toMatchObject({ reason: { message: expect.stringContaining('the key "owner" has another value') } });
    expect(running.isComplete()).toBe(false);
  });

  test("reports a compaction past it", async () => {
    const compact = async (): Promise<unknown> => {
      await put("a");
      return lab.etcd.channel(0).unary(KV.Compact, { revision: await put("b") });
    };
    const running = startImport((path) => path === Watch.Watch.path && compact());
    await expect(running.ended).rejects.toMatchObject({ code: "import.compacted" });
    expect(running.isComplete()).toBe(false);
  });
});
