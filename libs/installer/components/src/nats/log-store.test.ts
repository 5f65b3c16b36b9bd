// Proves on a real server that the log store finds messages by subject, stays within its bounds and admits only its user.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openLogStores } from "@keelson/adapters/nats";
import { createNatsUserKey } from "@keelson/adapters/nkey";
import { createCa, issueCertificate } from "@keelson/pki";
import type { LogStore } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import { connect } from "nats";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findNatsServer } from "./find-server.ts";
import { logStoreConfig } from "./log-store.ts";
import { monitoringEnvironment } from "./monitoring-path.ts";

const binary = findNatsServer() ?? "";
const address = "127.0.0.1:22080";
const patiently = { timeout: 60_000 };

describe.skipIf(binary === "")("the log store (skipped where nats-server is not on PATH)", () => {
  const stops: (() => void)[] = [];
  let directory: string;
  let server: ChildProcess;
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "keelson-log-store-"));
    const ca = await createCa("test-nats-ca");
    const leaf = await issueCertificate(ca, {
      commonName: "nats",
      usage: ["server"],
      addresses: ["127.0.0.1"],
      dnsNames: ["localhost"],
    });
    const { seed, publicKey: user } = createNatsUserKey();
    file("seed", seed);
    const tls = {
      certificateFile: file("crt", leaf.certificate),
      keyFile: file("key", leaf.key),
      caFile: file("ca", ca.certificate),
    };
    const config = logStoreConfig({ address, monitorAddress: "127.0.0.1:22081", storeDir: directory, user, tls });
    server = spawn(binary, ["-c", file("conf", config)], {
      stdio: "ignore",
      env: { ...process.env, ...monitoringEnvironment },
    });
  });

  afterAll(async () => {
    for (const stop of stops) stop();
    server.kill();
    await once(server, "exit");
    rmSync(directory, { recursive: true, force: true });
  });

  async function open(limits: { ageMsMax: number; bytesMax: number }): Promise<LogStore> {
    const scope = { onStop: (stop: () => void) => stops.push(stop) };
    const world = { telemetry: silentTelemetry, scope, readFile: (path: string) => readFileSync(path, "utf8") };
    const files = {
      serversFile: file("servers", `${address}\n`),
      caFile: join(directory, "ca"),
      seedFile: join(directory, "seed"),
    };
    const [store] = openLogStores(world, { servers: [], ...files, ...limits })?.() ?? [];
    await expect.poll(() => store?.isConnected, patiently).toBe(true);
    return store as LogStore;
  }

  test("finds messages, drops a repeated one, and discards the oldest by size and by age", async () => {
    const store = await open({ ageMsMax: 3_600_000, bytesMax: 100_000 });
    const bytes = new Uint8Array(30_000);
    for (const name of ["a.x", "b.x", "b.x", "a.y"]) await store.append(`logs.${name}`, bytes, name);
    expect([await store.lastSequence(), await store.subjects("logs.a.*")]).toEqual([3, ["logs.a.x", "logs.a.y"]]);
    expect(await store.next("logs.a.*", 2)).toMatchObject({ sequence: 3, subject: "logs.a.y" });
    expect([(await store.last("logs.b.x"))?.sequence, await store.next("logs.b.*", 3)]).toEqual([2, undefined]);
    await store.append("logs.c.x", bytes, "c");
    expect((await store.next("logs.*.*", 1))?.sequence).toBe(2);
    const brief = await open({ ageMsMax: 1_000, bytesMax: 100_000 });
    await expect.poll(() => brief.subjects("logs.>"), patiently).toEqual([]);
  }, 120_000);

  test("nobody gets in without the key", async () => {
    const tls = { caFile: join(directory, "ca") };
    await expect(connect({ servers: address, tls, reconnect: false })).rejects.toThrow(/authorization/i);
  });
});
