// Proves `keelson store import` against a real etcd: three members that begin at different times end as one store that
// equals it. store-import-faults.test.ts has the races.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { createCa, issueCertificate } from "@keelson/pki";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb, type mvccpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { allKeys, keyValuesAt, startImportLab } from "../harness/store-import.ts";
import { eventually, keelson, onPath, runCommand } from "./local-cluster.ts";

const { KV, Lease, Watch } = etcdserverpb;
const lacksEtcd = !onPath("etcd") || !onPath("etcdctl");

test.skipIf(lacksEtcd)(
  "three members import an etcd under writes, and survive the loss of one",
  { timeout: 300_000 },
  async () => {
    const lab = await startImportLab({}, "https");
    onTestFinished(lab.stop);
    const { etcd, store } = lab;
    const old = etcd.channel(0);
    const cluster = [1, 2, 3];
    const { both, clientFlags } = await writePeerCertificate(lab.directory);
    const put = async (key: string, lease = 0n): Promise<number> =>
      (await old.unary(KV.Put, { key: utf8(key), value: utf8(key.repeat(500)), lease })).header?.revision ?? 0;
    await put("/registry/gone/a");
    await lab.importMember(1, cluster, { both });
    expect((await lab.switch(...clientFlags)).err).toContain("no import answers at");
    expect((await lab.switch(...clientFlags.slice(0, 1))).err).toContain(store.peerUrl(1));

    // The other two get snapshots that know nothing of the first key, and the first outlives a restart of etcd.
    await old.unary(KV.DeleteRange, allKeys);
    const compacted = await put("/registry/pods/a");
    const status = () => keelson("store", "import", "status", store.peerUrl(1), ...clientFlags);
    await eventually("the first import", async () => (await status()).out.includes(`revision ${compacted}`));
    await old.unary(KV.Compact, { revision: compacted, physical: true });
    await etcd.end(0, "SIGKILL");
    await lab.startEtcd();
    const held = (await eventually("etcd", () => old.unary(Lease.LeaseGrant, { TTL: 3_600 }))).ID;
    const writers = new AbortController();
    const writing = (async () => {
      for (let i = 0; !writers.signal.aborted; i++) {
        await put(`/registry/pods/${i % 300}`, i % 3 === 0 ? held : 0n);
        if (i % 50 === 0)
          await old.unary(KV.DeleteRange, { key: utf8("/registry/pods/1"), rangeEnd: utf8("/registry/pods/2") });
      }
    })();
    await Promise.all([lab.importMember(2, cluster, { both }), lab.importMember(3, cluster, { both })]);
    const early = await eventually(
      "a switch of imports that are ready",
      async () => {
        const ran = await lab.switch("--quiet-period=15s", ...clientFlags);
        return !ran.err.includes("not ready") && ran;
      },
      60_000,
    );
    writers.abort();
    await writing;
    expect(early.err).toMatch(/etcd was written during the switch: revision \d+ changed "\/registry\/pods\//);

    const unused = (await old.unary(Lease.LeaseGrant, { TTL: 900 })).ID;
    await put("event", (await old.unary(Lease.LeaseGrant, { TTL: 15 })).ID);
    const revision = await put("/registry/pods/a");
    const switched = await lab.switch("--json", ...clientFlags);
    expect(switched.err).toBe("");
    expect(JSON.parse(switched.out)).toMatchObject({ revision, leases: 3, members: 3 });
    await store.ready(cluster, 60_000);
    const expected = await Array.fromAsync(keyValuesAt(old, revision));
    for (const member of cluster) {
      const channel = store.channel(member);
      expect(await Array.fromAsync(keyValuesAt(channel, revision))).toEqual(expected);
      expect(await channel.unary(Lease.LeaseTimeToLive, { ID: unused })).toMatchObject({ grantedTTL: 900 });
    }
    // A watcher that has missed only the last revision gets it.
    const watch = store.channel(2).stream(Watch.Watch);
    watch.send({ createRequest: { ...allKeys, startRevision: revision, prevKv: true } });
    for await (const { events, created } of watch.responses) {
      if (created) continue;
      expect(events[0]).toMatchObject({ kv: { modRevision: revision }, prevKv: { modRevision: compacted } });
      break;
    }
    await store.end(1, "SIGKILL");
    await eventually(
      "the lease's end",
      async () => (await store.channel(3).unary(KV.Range, { key: utf8("event") })).count === 0,
      60_000,
    );
    expect((await store.channel(3).unary(KV.Put, { key: utf8("next") })).header?.revision).toBe(revision + 2);
  },
);

test.skipIf(lacksEtcd)("users, roles and passwords that change during the import are copied", async () => {
  const lab = await startImportLab({ "bcrypt-cost": "4" });
  onTestFinished(lab.stop);
  const etcdctl = (endpoint: string, words: string, input?: string) =>
    runCommand("etcdctl", [`--endpoints=${endpoint}`, "--dial-timeout=20s", ...words.split(" ")], {}, input);
  const old = async (words: string, input?: string): Promise<void> =>
    expect(await etcdctl(lab.etcd.endpoint(0), words, input)).toMatchObject({ code: 0 });
  for (const words of ["user add root:r", "user add eve:old", "user add bob:b", "put a 1", "auth enable"])
    await old(words);

  await expect(lab.importMember(2, [2])).rejects.toThrow("user name is empty");
  expect(existsSync(lab.store.dataDir(2))).toBe(false);

  await lab.importMember(1, [1], { import: { user: "root:r" } });
  for (const words of [
    "role add reader",
    "role grant-permission reader read a",
    "user grant-role eve reader",
    "user delete bob",
  ])
    await old(`--user=root:r ${words}`);
  await old("--user=root:r user passwd eve --interactive=false", "new\n");
  expect((await lab.switch()).out).toContain("keys: 1, leases: 0, users: 2, roles: 2");
  await lab.store.ready([1], 60_000);
  const endpoint = lab.store.endpoint(1);
  expect((await etcdctl(endpoint, "--user=eve:new get a")).out).toBe("a\n1\n");
  for (const words of ["--user=eve:old get a", "--user=bob:b get a", "--user=eve:new put a 2", "get a"])
    expect((await etcdctl(endpoint, words)).code, words).not.toBe(0);
});

test.skipIf(lacksEtcd)("all members switch just after a delete of 110 MB", { timeout: 600_000 }, async () => {
  const lab = await startImportLab();
  onTestFinished(lab.stop);
  const old = lab.etcd.channel(0);
  const cluster = [1, 2];
  for (let i = 0; i < 110; i++)
    await old.unary(KV.Put, { key: utf8(`big/${i}`), value: new Uint8Array(2 ** 20).fill(i) });
  await Promise.all(cluster.map((member) => lab.importMember(member, cluster)));
  const revision = (await old.unary(KV.DeleteRange, allKeys)).header?.revision ?? 0;
  expect(await lab.switch()).toMatchObject({ err: "", out: expect.stringContaining("equal to etcd (keys: 0") });
  await lab.store.ready(cluster, 60_000);
  for (const member of cluster) expect(await eventsAt(lab.store.channel(member), revision)).toHaveLength(110);
});

test.skipIf(lacksEtcd)("a delete at the compacted revision is watched as on etcd, or the switch warns", async () => {
  const lab = await startImportLab();
  onTestFinished(lab.stop);
  const old = lab.etcd.channel(0);
  const cluster = [1, 2];
  await old.unary(KV.Put, { key: utf8("a"), value: utf8("1") });
  // One member sees the delete with its previous value, and the other only what the compaction has left.
  await lab.importMember(1, cluster);
  const revision = (await old.unary(KV.DeleteRange, allKeys)).header?.revision ?? 0;
  await eventually("the delete", async () =>
    (await keelson("store", "import", "status", lab.store.peerUrl(1))).out.includes(`revision ${revision}`),
  );
  await old.unary(KV.Compact, { revision, physical: true });
  await lab.importMember(2, cluster);
  const { err, code } = await lab.switch();
  expect(code).toBe(0);
  await lab.store.ready(cluster, 60_000);
  const firstChange = async (channel: RpcChannel, writer: RpcChannel) => {
    await writer.unary(KV.Put, { key: utf8("b") });
    return (await eventsAt(channel, revision))[0]?.kv;
  };
  // etcd keeps such a delete since 3.4.34 and 3.5.16.
  const expected = await firstChange(old, old);
  expect(err.includes(`no longer has the events of revision ${revision}`)).toBe(expected?.modRevision !== revision);
  for (const member of cluster)
    expect(await firstChange(lab.store.channel(member), lab.store.channel(1))).toEqual(expected);
});

test.skipIf(lacksEtcd)("an import fills empty mount points, with --wal-dir, and empties them if it fails", async () => {
  const lab = await startImportLab();
  onTestFinished(lab.stop);
  await lab.etcd.channel(0).unary(KV.Put, { key: utf8("a") });
  const [dataDir, walDir] = [lab.store.dataDir(1), join(lab.directory, "wal")];
  for (const directory of [dataDir, walDir]) mkdirSync(join(directory, "lost+found"), { recursive: true });
  const both = { "wal-dir": walDir };
  await lab.importMember(1, [1], { both });
  await lab.store.end(1, "SIGTERM");
  await eventually("the cleanup", async () => readdirSync(dataDir).join() === "lost+found");

  await lab.importMember(1, [1], { both });
  expect((await lab.switch("--quiet-period=2s")).code).toBe(0);
  await lab.store.ready([1], 60_000);
  expect((await lab.store.channel(1).unary(KV.Range, allKeys)).count).toBe(1);
  expect(existsSync(join(dataDir, "wal"))).toBe(false);

  const flags = [`--endpoints=${lab.etcd.endpoint(0)}`, "--name=m2", `--initial-cluster=m2=${lab.store.peerUrl(2)}`];
  const second = await keelson(
    "store",
    "import",
    ...flags,
    `--data-dir=${lab.store.dataDir(2)}`,
    `--wal-dir=${walDir}`,
  );
  expect(second.err).toContain(`${walDir} exists, and is not empty`);
  expect(existsSync(lab.store.dataDir(2))).toBe(false);
});

test.skipIf(lacksEtcd)("keys of the v2 API get a warning", async ({ skip }) => {
  if (!(await runCommand("etcd", ["--help"]).then(({ out, err }) => out + err)).includes("--enable-v2"))
    skip("etcd 3.6 has no v2 API");
  const lab = await startImportLab({ "enable-v2": "true" });
  onTestFinished(lab.stop);
  await lab.importMember(1, [1]);
  expect(lab.store.log(1)).not.toContain("v2");
  await fetch(`http://${lab.etcd.endpoint(0)}/v2/keys/coreos.com/network/config?value=1`, { method: "PUT" });
  await lab.importMember(2, [2]);
  const warning = 'etcd has keys of its v2 API, such as "/coreos.com"';
  expect(lab.store.log(2)).toContain(warning);
  expect(await lab.switch()).toMatchObject({ code: 0, err: expect.stringContaining(warning) });
});

/** The events of the first response of a watch from `revision`. */
async function eventsAt(channel: RpcChannel, revision: number): Promise<readonly mvccpb.Event[]> {
  const watch = channel.stream(Watch.Watch);
  watch.send({ createRequest: { ...allKeys, startRevision: revision } });
  for await (const { events, created } of watch.responses) if (!created) return events;
  return [];
}

async function writePeerCertificate(directory: string) {
  const ca = await createCa("peers");
  const peer = await issueCertificate(ca, {
    commonName: "peer",
    addresses: ["127.0.0.1"],
    usage: ["server", "client"],
  });
  const write = (name: string, pem: string): string => {
    writeFileSync(join(directory, name), pem);
    return join(directory, name);
  };
  const files = {
    cacert: write("ca.crt", ca.certificate),
    cert: write("peer.crt", peer.certificate),
    key: write("peer.key", peer.key),
  };
  return {
    both: { "peer-trusted-ca-file": files.cacert, "peer-cert-file": files.cert, "peer-key-file": files.key },
    clientFlags: Object.entries(files).map(([flag, path]) => `--${flag}=${path}`),
  };
}
