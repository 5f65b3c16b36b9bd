// Proves that a database which lacks only a value is not given up at the first offer of a snapshot.
import { must, text, utf8 } from "@keelson/base";
import type { RaftStatus } from "@keelson/replication";
import { createVirtualClock, MemoryStorage, silentTelemetry } from "@keelson/sim";
import { expect, test, vi } from "vitest";
import { storageWithDamagedValue } from "../../test/damaged-storage.ts";
import { DamagedDatabase } from "./damaged-database.ts";
import type { RepairParts } from "./repair-parts.ts";

test("its sound values stay available until a fetch has failed after the offer", async () => {
  const storages = [await storageWithDamagedValue(), new MemoryStorage()];
  const setAside = { database: vi.fn<() => void>() };
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const database = new DamagedDatabase({
    world: { clock, telemetry: silentTelemetry, openStorage: async () => storages.shift(), secrets: {} },
    ...{ config: { dataDir: "/m" }, note: { kind: "value" }, scope: { stopped: false }, setAside },
    ...{ keepNote: async () => undefined, record: async () => undefined },
  } as unknown as RepairParts);
  const withoutPeers = {
    status: () => ({ members: [] }) as unknown as RaftStatus,
    peers: { connect: () => undefined },
  };
  const finding = database.findLostValues();
  await clock.advance(1_000);
  expect(await finding).toBe(1);
  const standIn = database.standIn(0, () => undefined);

  expect(await database.fetchValues(withoutPeers)).toBe(false);
  await expect(standIn.snapshotRequest?.()).rejects.toThrow("first tries to fetch");
  expect(text(must(database.readValue({ key: utf8("sound"), modRevision: 3 }), "it is open"))).toContain("sound");
  expect(setAside.database).not.toHaveBeenCalled();

  expect(await database.fetchValues(withoutPeers)).toBe(false);
  await standIn.snapshotRequest?.();
  expect(setAside.database).toHaveBeenCalledOnce();
});
