// Proves how the JSON gateway fails: without a leader, after a timeout, and on deep nesting, which gRPC rejects alike. Patroni,
// which uses the gateway, keeps its lease while there is no leader.
import { spawn, spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { endProcess } from "../harness/end-process.ts";
import { freePorts } from "../harness/free-ports.ts";
import { EtcdctlCluster, installed } from "./etcdctl-cluster.ts";
import { postgresPrograms } from "./nodes/postgres-image.ts";

const patience = { timeout: 90_000, interval: 200 };

describe.skipIf(!installed("etcdctl"))("the gateway of three members", { timeout: 240_000 }, () => {
  let cluster: EtcdctlCluster;

  beforeAll(async () => {
    cluster = await EtcdctlCluster.start({ kind: "keelson", members: 3, certificates: undefined });
  }, 120_000);
  afterAll(() => cluster.stop());

  async function post(path: string, body: string, headers = {}) {
    const response = await fetch(`${cluster.url(0)}/v3/${path}`, { method: "POST", body, headers });
    return { status: response.status, ...((await response.json()) as { kvs?: { lease: string }[]; message?: string }) };
  }

  async function withoutQuorum(meanwhile: () => Promise<void>): Promise<void> {
    await Promise.all([cluster.kill(1), cluster.kill(2)]);
    try {
      await meanwhile();
    } finally {
      for (const member of [1, 2]) cluster.spawn(member, "new");
      await expect.poll(async () => (await post("kv/put", '{"key":"YQ=="}')).status, patience).toBe(200);
    }
  }

  test.for([200, 80_000])("a transaction nested %i deep is an invalid argument", async (depth) => {
    const body = `${'{"success":[{"requestTxn":'.repeat(depth)}{}${"}]}".repeat(depth)}`;
    expect(await post("kv/txn", body)).toMatchObject({ status: 400, code: 3, message: "nested more than 100 levels" });
  });

  test("so it is over gRPC", async () => {
    const channel = createGrpcClient().connect(new URL(cluster.url(0)).host, undefined);
    onTestFinished(() => channel.close());
    const nested = Array.from({ length: 200 }).reduce<object>((requestTxn) => ({ success: [{ requestTxn }] }), {});
    const rejection = { status: 3, message: "the request is nested deeper than 100" };
    await expect(channel.unary(etcdserverpb.KV.Txn, nested)).rejects.toMatchObject(rejection);
  });

  test("without a leader a keep-alive gets 503, and a call with Grpc-Timeout 504", async () => {
    await post("lease/grant", '{"ID":7,"TTL":300}');
    await withoutQuorum(async () => {
      expect(await post("kv/range", '{"key":"YQ=="}', { "grpc-timeout": "100m" })).toMatchObject({ status: 504 });
      expect(await post("lease/keepalive", '{"ID":7}')).toMatchObject({ status: 503, code: 14 });
    });
    expect(await post("lease/keepalive", '{"ID":7}')).toMatchObject({ status: 200, result: { TTL: "300" } });
  });

  const canRunPatroni =
    spawnSync("patroni", ["--version"]).status === 0 && postgresPrograms() !== undefined && process.getuid?.() === 0;

  test.skipIf(!canRunPatroni)("Patroni keeps its lease while there is no leader", async () => {
    const log = await startPatroni(new URL(cluster.url(0)).host);
    const leaseOfLeader = async () =>
      (await post("kv/range", `{"key":"${btoa("/service/db/leader")}"}`)).kvs?.[0]?.lease;
    await expect.poll(log, patience).toContain("the leader with the lock");
    const lease = await leaseOfLeader();
    expect(lease).toMatch(/^\d+$/);
    const before = log().length;
    // Its next keep-alive fails, and it sends another request.
    await withoutQuorum(() => expect.poll(() => log().slice(before), patience).toMatch(/keepalive HTTP[^]*HTTP\/1.1"/));
    const resumed = log().length;
    await expect.poll(() => log().slice(resumed), patience).toContain("the leader with the lock");
    expect(await leaseOfLeader()).toBe(lease);
    expect(log()).not.toMatch(/demot/i);
  });
});

/** Returns a reader of its log, which has a line for each request to the store. */
async function startPatroni(endpoint: string): Promise<() => string> {
  const folder = mkdtempSync(join(tmpdir(), "keelson-patroni-"));
  chmodSync(folder, 0o777);
  const [api, database] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
  const config = {
    scope: "db",
    name: "a",
    log: { loggers: { "urllib3.connectionpool": "DEBUG" } },
    etcd3: { hosts: endpoint, use_proxies: true },
    restapi: { listen: api, connect_address: api },
    bootstrap: { initdb: ["no-sync"], dcs: { ttl: 200, loop_wait: 1, retry_timeout: 90 } },
    postgresql: {
      listen: database,
      connect_address: database,
      bin_dir: postgresPrograms(),
      data_dir: join(folder, "data"),
      pgpass: join(folder, "pgpass"),
      parameters: { unix_socket_directories: "" },
      pg_hba: ["host all all all trust", "host replication all all trust"],
      authentication: { superuser: { username: "postgres" }, replication: { username: "standby" } },
    },
  };
  writeFileSync(join(folder, "patroni.yaml"), JSON.stringify(config));
  const child = spawn("patroni", ["patroni.yaml"], { cwd: folder, uid: 65_534, gid: 65_534 });
  let log = "";
  for (const output of [child.stdout, child.stderr]) output.on("data", (chunk) => (log += String(chunk)));
  onTestFinished(async () => {
    await endProcess(child, "SIGTERM", 30_000);
    rmSync(folder, { recursive: true, force: true });
  });
  return () => log;
}
