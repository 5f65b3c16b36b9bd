// Proves that the space of a large delete comes back after a restart, and that a dump can hold one of more than 4 GiB.
import { concatBytes, lengthOfVarint, putVarint } from "@keelson/base";
import { expect, test } from "vitest";
import { eventsTag, framePrefixBytes } from "../src/dump.ts";
import { Harness, key } from "./harness.ts";

function afterDelete(keys: number, valueBytes: number): Harness {
  const harness = new Harness();
  for (let i = 0; i < keys; i++) harness.put(`k${i}`, "v".repeat(valueBytes));
  harness.apply({ deleteRange: { key: key("k"), rangeEnd: key("l") } });
  return harness;
}

test.each([50, 150, 199])("a sweep that a restart interrupts after %i rows is finished", async (rows) => {
  const harness = afterDelete(100, 2_000);
  await harness.state.flush();
  harness.apply({ compaction: { revision: harness.put("later").revision } });
  harness.state.sweep(rows);
  await harness.state.flush();
  harness.storage.crash();
  const { state } = new Harness(harness.storage);
  while (state.sweep(100));
  await state.flush();
  expect(state.sizes().usedBytes).toBeLessThan(1_000);
});

test("a revision of more than 4 GiB is loaded as it arrives, although its lengths have only 32 bits", () => {
  const harness = afterDelete(7, 1_000_000);
  harness.apply({ compaction: { revision: harness.state.revision } });
  const chunks = [...harness.state.dump().chunks];
  const at = chunks.findIndex((chunk) => chunk[framePrefixBytes] === eventsTag);
  // The delete gets the lengths of one with 4 GiB and 100 bytes, of which only the first megabytes arrive.
  const frameHead = new Uint8Array(framePrefixBytes + 6);
  frameHead[framePrefixBytes] = eventsTag;
  putVarint(frameHead, framePrefixBytes + 1, 2 ** 32 + 100);
  new DataView(frameHead.buffer).setUint32(0, 106);
  const recordStart = framePrefixBytes + 1 + lengthOfVarint(6_000_000);
  const records = concatBytes(chunks.slice(at)).slice(recordStart, recordStart + 5_100_000);
  new DataView(records.buffer).setUint32(0, 100, true);

  const { state } = new Harness();
  const loader = state.beginLoad();
  for (const byte of concatBytes([...chunks.slice(0, at), frameHead])) loader.push(Uint8Array.of(byte));
  for (let from = 0; from < records.length; from += 30_000) loader.push(records.subarray(from, from + 30_000));
  expect(state.sizes().usedBytes).toBeGreaterThan(4_000_000); // a file of the value log is full
});
