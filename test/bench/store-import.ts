// Moves an unmodified kube-apiserver under load from etcd to three members of the store, as docs/cluster/migrate.md does.
// It prints how long each step takes, and fails unless both sides are equal and Events expire afterwards.
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { createHash, generateKeyPairSync, randomBytes } from "node:crypto";
import { openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock } from "@keelson/adapters/node";
import { encodeProtobufObject, listAt, textAt } from "@keelson/api";
import { must, utf8 } from "@keelson/base";
import { ApiTransport } from "@keelson/control";
import type { RpcChannel } from "@keelson/ports";
import { type FlagSpec, parseFlags } from "@keelson/process";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { eventually } from "../e2e/local-cluster.ts";
import { endProcess } from "../harness/end-process.ts";
import { freePorts } from "../harness/free-ports.ts";
import { type ImportLab, keyValuesAt, startImportLab } from "../harness/store-import.ts";
import { bundledEnvironment } from "../runners/suite/bundled-programs.ts";
import { print } from "./print.ts";

const { KV, Lease } = etcdserverpb;

const flags = {
  megabytes: { kind: "int", default: 1_000, min: 1, max: 6_000, help: "of ConfigMaps of 10 kB in etcd" },
} as const satisfies FlagSpec;

const cluster = [1, 2, 3];
const writers = 4;
const eventTtlSeconds = 40;
const limitMs = 300_000;
const core = "/api/v1/namespaces/default";

/** `store-import [--megabytes N]` */
export async function storeImport(args: readonly string[]): Promise<void> {
  const parsed = parseFlags(flags, { argv: args });
  if (!parsed.ok) throw new RangeError(parsed.problems.join("; "));
  Object.assign(process.env, await bundledEnvironment());
  const lab = await startImportLab({ "quota-backend-bytes": String(2 ** 33) });
  const apiserver = await upstreamApiserver(lab.directory);
  try {
    await timed(`fill etcd with ${parsed.values.megabytes} MB`, fill(lab.etcd.channel(0), parsed.values.megabytes));
    await timed("start kube-apiserver on etcd", apiserver.start([lab.etcd.endpoint(0)]));
    await move(lab, apiserver);
  } finally {
    await apiserver.kill();
    apiserver.api.close();
    await lab.stop();
  }
}

async function move(lab: ImportLab, apiserver: Awaited<ReturnType<typeof upstreamApiserver>>): Promise<void> {
  const { api } = apiserver;
  const load = startLoad(api);
  await timed("import, three members at once", Promise.all(cluster.map((member) => lab.importMember(member, cluster))));
  await apiserver.kill();
  const acknowledged = await load.stop();

  const switching = timed("keelson store import switch", lab.switch("--json"));
  const serving = async (): Promise<void> => {
    assert.equal((await switching).err, "");
    await lab.store.ready(cluster, limitMs);
    await lab.store.channel(1).unary(KV.Put, { key: utf8("first") });
  };
  await timed("the switch, until all members serve and one write is done", serving());
  const { revision, keys } = JSON.parse((await switching).out) as { revision: number; keys: number };
  const eventCount = { key: utf8("/registry/events/"), rangeEnd: utf8("/registry/events0"), countOnly: true, revision };
  const events = (await lab.store.channel(1).unary(KV.Range, eventCount)).count;
  assert.ok(events > 0);
  const leases = await compareLeases(lab.etcd.channel(0), lab.store.channel(1));
  const channels = [lab.etcd.channel(0), ...cluster.map((member) => lab.store.channel(member))];
  assert.equal(new Set(await Promise.all(channels.map((channel) => digestAt(channel, revision)))).size, 1);
  print(`equal on etcd and all members: ${keys} keys at revision ${revision}; ${leases} leases`);

  await lab.etcd.stop();
  await timed(
    "start kube-apiserver on the store",
    apiserver.start(cluster.map((member) => lab.store.endpoint(member))),
  );
  const listed = listAt(await api.call("GET", `${core}/secrets`), "items");
  const versions = new Map(
    listed.map((one) => [textAt(one, "metadata", "name"), textAt(one, "metadata", "resourceVersion")]),
  );
  for (const [name, version] of acknowledged) assert.equal(versions.get(name), version);
  const hasNoEvents = async (): Promise<boolean> =>
    listAt(await api.call("GET", `${core}/events?limit=1&fieldSelector=reason=Load`), "items").length === 0;
  await eventually("the Events to expire", hasNoEvents, limitMs);
  print(`${acknowledged.size} acknowledged Secrets have their resourceVersions; ${events} Events have expired`);
}

/** Stores ConfigMaps as kube-apiserver encodes them, which is many times faster than through it. */
async function fill(etcd: RpcChannel, megabytes: number): Promise<void> {
  for (let megabyte = 0; megabyte < megabytes; megabyte++) {
    const success = Array.from({ length: 100 }, (_, i) => {
      const metadata = { name: `filler-${i}-${megabyte}`, namespace: "default", uid: crypto.randomUUID() };
      const object = {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata,
        data: { text: randomBytes(7_500).toString("base64") },
      };
      const value = must(encodeProtobufObject("core.v1.ConfigMap", object), "ConfigMaps have a protobuf form");
      return { requestPut: { key: utf8(`/registry/configmaps/default/${metadata.name}`), value } };
    });
    await etcd.unary(KV.Txn, { success });
  }
}

/** Creates Secrets and Events, and patches ConfigMaps. `stop` returns the resourceVersions of the Secrets. */
function startLoad(api: ApiTransport): { readonly stop: () => Promise<ReadonlyMap<string, string>> } {
  const acknowledged = new Map<string, string>();
  const stopped = new AbortController();
  const beganMs = performance.now();
  let next = 0;
  const write = async (i: number): Promise<void> => {
    const metadata = { name: `load-${i}`, namespace: "default" };
    await api.call("POST", `${core}/events`, {
      metadata,
      reason: "Load",
      involvedObject: { kind: "Secret", ...metadata },
    });
    await api.call("PATCH", `${core}/configmaps/filler-${i % 100}-0`, { data: { round: String(i) } });
    const secret = await api.call("POST", `${core}/secrets`, { metadata });
    acknowledged.set(metadata.name, textAt(secret, "metadata", "resourceVersion"));
  };
  const running = Array.from({ length: writers }, async () => {
    while (!stopped.signal.aborted) await Promise.allSettled([write(next++), sleep(100)]);
  });
  return {
    stop: async () => {
      stopped.abort();
      await Promise.all(running);
      assert.ok(acknowledged.size > 0);
      print(
        `writes a second during the import: ${((3_000 * acknowledged.size) / (performance.now() - beganMs)).toFixed(0)}`,
      );
      return acknowledged;
    },
  };
}

/** Each lease that etcd still has must last at least as long in the store. Returns their number. */
async function compareLeases(etcd: RpcChannel, store: RpcChannel): Promise<number> {
  let compared = 0;
  for (const { ID } of (await etcd.unary(Lease.LeaseLeases, {})).leases) {
    const ours = await store.unary(Lease.LeaseTimeToLive, { ID, keys: true });
    const theirs = await etcd.unary(Lease.LeaseTimeToLive, { ID, keys: true });
    if (theirs.TTL <= 0) continue;
    assert.deepEqual([ours.grantedTTL, ours.keys.length], [theirs.grantedTTL, theirs.keys.length]);
    assert.ok(ours.TTL >= theirs.TTL);
    compared++;
  }
  return compared;
}

async function digestAt(channel: RpcChannel, revision: number): Promise<string> {
  const hash = createHash("sha256");
  for await (const kv of keyValuesAt(channel, revision)) hash.update(mvccpb.KeyValue.encode(kv));
  return hash.digest("hex");
}

async function upstreamApiserver(directory: string) {
  const [port] = await freePorts(1);
  const token = randomBytes(16).toString("hex");
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(join(directory, "sa.key"), privateKey.export({ type: "sec1", format: "pem" }));
  writeFileSync(join(directory, "tokens.csv"), `${token},admin,1,system:masters\n`);
  const log = openSync(join(directory, "kube-apiserver.log"), "a");
  const none = { ca: undefined, certificate: undefined, key: undefined, namespace: undefined };
  const config = { ...none, servers: [`https://127.0.0.1:${port}`], token, isUnverified: true };
  const api = new ApiTransport(config, {
    http: createNodeHttpClient(),
    clock: createNodeClock(),
    headers: {},
    timeoutMs: 60_000,
  });
  let child: ChildProcess | undefined;
  process.once("exit", () => child?.kill("SIGKILL"));
  return {
    api,
    start: async (endpoints: readonly string[]): Promise<void> => {
      const words = [
        `--etcd-servers=${endpoints.map((endpoint) => `http://${endpoint}`).join()}`,
        `--event-ttl=${eventTtlSeconds}s`,
        `--secure-port=${port}`,
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--cert-dir=.",
        "--token-auth-file=tokens.csv",
        "--service-account-issuer=https://kubernetes.default.svc",
        "--service-account-key-file=sa.key",
        "--service-account-signing-key-file=sa.key",
        "--service-cluster-ip-range=10.0.0.0/24",
      ];
      child = spawn("kube-apiserver", words, { cwd: directory, stdio: ["ignore", log, log] });
      await eventually("kube-apiserver", () => api.call("GET", "/readyz"), limitMs);
    },
    kill: async (): Promise<void> => {
      if (child !== undefined) await endProcess(child, "SIGKILL", limitMs);
    },
  };
}

async function timed<T>(what: string, work: Promise<T>): Promise<T> {
  const beganMs = performance.now();
  const result = await work;
  print(`${what}: ${((performance.now() - beganMs) / 1000).toFixed(1)} s`);
  return result;
}
