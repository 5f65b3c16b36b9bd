// Proves that the advice for a damaged entry of the log fits what the entry holds, and that following it works.
import { createPrng, must } from "@keelson/base";
import { expect, test } from "vitest";
import { Harness, key } from "./harness.ts";

/** A quiet store with many small files, restarted after one wrong bit in this text. */
async function damagedIn(text: string): Promise<Harness> {
  const before = new Harness();
  before.put("a", "past value");
  before.put("a", "current value");
  for (let i = 0; i < 40; i++) {
    before.put(`other ${i}`);
    await before.state.flush();
  }
  const { files } = before.storage;
  const file = must(files.open(files.list()[0] ?? ""), "the first file");
  const bytes = file.read(0, file.size);
  const at = Buffer.from(bytes).indexOf(text);
  bytes[at] = (bytes[at] ?? 0) ^ 1;
  before.storage.crash(createPrng("restart"));
  return new Harness(before.storage);
}

function maintain({ state }: Harness): void {
  while (state.sweep(1_000) || state.logMaintenance.reclaim());
}

const scrub = ({ state }: Harness): unknown => [...state.logMaintenance.scrub()];

test.each([
  { text: "past value", advice: "only a past value is lost", value: "current value" },
  { text: "current value", advice: 'the value of the key "a" is lost', value: undefined },
])("$advice", async ({ text, advice, value }) => {
  const store = await damagedIn(text);
  maintain(store); // joining the small files must not end the member before its operator can act
  expect(() => scrub(store)).toThrow(advice);

  if (value === undefined) store.apply({ deleteRange: { key: key("a") } });
  store.apply({ compaction: { revision: store.put("any").revision } });
  for (let round = 0; round < 50; round++) {
    maintain(store);
    scrub(store);
  }
  expect(store.range({ key: key("a") }).values[0]).toBe(value);
  expect(store.range({ key: key("other"), rangeEnd: key("p") }).count).toBe(40);
});

test("a damaged record of a revision needs a restore", async () => {
  const store = await damagedIn("other 0");
  expect(() => scrub(store)).toThrow("replace the member, or restore a backup");
});
