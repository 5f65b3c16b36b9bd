// Proves that a read of the past does not read a row of the log for each key that was created since.
import { expect, test, vi } from "vitest";
import { Harness, key } from "./harness.ts";

test("keys that were created after the revision cost no reads of the log", async () => {
  const writer = new Harness();
  const { revision } = writer.put("k");
  for (let i = 0; i < 1_000; i++) writer.put(`k${(i * 377) % 500}`, "v".repeat(500));
  await writer.state.flush();
  const reader = new Harness(writer.storage);
  using reads = vi.spyOn(reader.storage.table("a.events"), "get");
  expect(reader.range({ key: key("k"), rangeEnd: key("l"), revision }).keys).toEqual(["k"]);
  // The count reads each of about twenty segments once.
  expect(reads.mock.calls.length).toBeGreaterThan(0);
  expect(reads.mock.calls.length).toBeLessThan(30);
});
