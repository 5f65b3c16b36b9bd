// Proves that a member with a low limit of open files goes on writing, and stays reachable for its probes, while more
// clients connect than that limit allows.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, storeMain, StoreMembers } from "../harness/store-members.ts";
import { retried } from "./store-processes.ts";

const { KV } = etcdserverpb;

test.skipIf(process.platform !== "linux")("idle connections cannot take a member's last descriptors", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-descriptors-"));
  const ports = await freePorts(3);
  const store = new StoreMembers({ directory, token: "descriptors", urlsOf: () => loopbackUrls(ports) });
  onTestFinished(() => store.stop().finally(() => rmSync(directory, { recursive: true })));
  store.spawn(1, {
    cluster: [1],
    command: ["sh", "-c", 'ulimit -n 1024 && exec "$@"', "sh", process.execPath, storeMain],
  });
  await store.ready([1], 60_000);
  const put = () => store.channel(1).unary(KV.Put, { key: utf8("key"), value: new Uint8Array(1_000_000) });
  await put();

  const idle: Socket[] = [];
  onTestFinished(() => idle.forEach((socket) => socket.destroy()));
  for (let i = 0; i < 1_100; i++) {
    const socket = connect(ports[0] ?? 0, "127.0.0.1").on("error", () => undefined);
    idle.push(socket);
    await once(socket, "connect");
    socket.resume().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0");
  }
  await expect.poll(() => store.log(1), { timeout: 30_000 }).toContain("too many connections");
  for (let i = 0; i < 10; i++) await put(); // these make new files in the log
  await store.ready([1], 60_000);
  expect(await store.get(1, "/metrics")).toMatch(/^keelson_connections_rejected_total [1-9]/m);

  for (const socket of idle) socket.destroy();
  store.closeChannels();
  await retried(put);
});
