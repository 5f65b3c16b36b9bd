// Proves `keelson store import` against a real etcd: three members that begin at different times end as one store that
// equals it. store-import-faults.test.ts has the races.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { createCa, issueCertificate } from "@keelson/pki";
import { etcdserverpb } from "@keelson/wire";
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
    const early = await lab.switch(...clientFlags);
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
