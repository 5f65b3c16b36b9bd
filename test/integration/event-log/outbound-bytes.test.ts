// Proves on a real server that the event bus counts what a frozen server has not read, which is what stops the publisher, and
// that the count falls when the server reads again or the connection is lost.
import { expect, onTestFinished, test } from "vitest";
import { createNatsEventBus } from "@keelson/adapters/nats";
import { findNatsServer } from "@keelson/components";
import { beaconSubject } from "@keelson/eventlog";
import { startNatsServers } from "./servers.ts";

const binary = findNatsServer() ?? "";
const mebibyte = new Uint8Array(1024 * 1024);
const patience = { timeout: 15_000 };

test.skipIf(binary === "")(
  "unread bytes are counted until the server has them (needs nats-server)",
  async () => {
    const servers = await startNatsServers({ binary, count: 1, portBase: 22_090 });
    onTestFinished(() => servers.stop());
    const logger = { log: () => undefined, with: () => logger };
    const credentials = { kind: "nkey", seed: servers.seeds.store } as const;
    const bus = createNatsEventBus({ servers: servers.urls, service: "store", credentials, tls: undefined, logger });
    onTestFinished(() => bus.close());
    for (const release of [() => Promise.resolve(servers.thaw(0)), () => servers.kill(0)]) {
      await expect.poll(() => bus.connected, patience).toBe(true);
      servers.freeze(0);
      await expect.poll(() => servers.isFrozen(0), patience).toBe(true);
      for (let i = 0; i < 8; i++) bus.publish(beaconSubject, mebibyte);
      await new Promise(setImmediate);
      expect(bus.outboundBytes).toBeGreaterThanOrEqual(8 * mebibyte.length);
      await release();
      await expect.poll(() => bus.outboundBytes, patience).toBe(0);
    }
  },
  60_000,
);
