// Proves that a member believes only a history of repairs that its checksum confirms.
import { createMemoryDisk, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { RepairHistory, repairHistoryFile } from "./repair-history.ts";

test("a history is empty after any flipped bit, also one in the name of its checksum", async () => {
  const disk = createMemoryDisk();
  const clock = createVirtualClock(async () => undefined);
  await disk.makeDirectory("/m1");
  const open = async () => {
    const history = new RepairHistory({ disk, clock, telemetry: silentTelemetry, dataDir: "/m1" });
    await history.open();
    return history;
  };
  await (await open()).record("log", "a record is damaged");
  expect((await open()).repairs).toMatchObject([{ kind: "log", cause: "a record is damaged" }]);

  const file = await disk.open(`/m1/${repairHistoryFile}`);
  const bytes = await file.read(0, await file.size());
  for (let bit = 0; bit < 8 * (bytes.length - 1); bit++) {
    const flipped = bytes.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit % 8)) : byte));
    await file.write(flipped, 0);
    expect((await open()).repairs, `bit ${bit}`).toEqual([]);
  }
});
