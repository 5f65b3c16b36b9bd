// Proves that erasing the past of a key or a prefix removes every earlier value from what is stored, and changes nothing else.
import { createPrng, prefixEnd, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { createStoreState, type StoreState } from "../src/mod.ts";
import { Harness } from "./harness.ts";

/** Every value in the revision log, as a new or a previous one. */
function loggedValues(state: StoreState): string {
  const events = state.scanRevisions(Math.max(state.compactedRevision, 2), Infinity).flatMap((record) => record.events);
  return events
    .map(({ kvBytes, prevKvBytes }) => Buffer.concat([kvBytes, prevKvBytes ?? utf8("")]).toString("latin1"))
    .join("\n");
}

test.each([1, 2, 3, 4, 5, 6])("only the earlier values of one key are gone (seed %d)", async (seed) => {
  const [harness, prng] = [new Harness(), createPrng(`erase ${seed}`)];
  const others = new Map<number, string>();
  for (let step = 0; step < 300; step++) {
    if (prng.chance(0.05)) harness.apply({ deleteRange: { key: utf8("secret") } });
    else if (prng.chance(0.5)) harness.put("secret", `leaked-${step}`);
    else {
      harness.put("secret2", `other-${step}`);
      others.set(harness.state.revision, `other-${step}`);
    }
    if (prng.chance(0.3)) await harness.state.flush();
  }
  if (seed % 3 === 0) harness.apply({ compaction: { revision: 100 } });
  if (seed % 2 === 0) harness.put("secret", "current");
  else harness.apply({ deleteRange: { key: utf8("secret") } });
  harness.put("marker");
  const { revision, stateHash } = harness.state;
  harness.put("secret", "later");
  expect(loggedValues(harness.state)).toContain("leaked-");

  for (const _ of harness.state.erase({ key: utf8("secret"), revision, replacement: utf8("{}") })) {
    harness.state.sweep(10);
    if (prng.chance(0.2)) harness.put("meanwhile");
  }
  await harness.state.flush();

  harness.state = createStoreState({ storage: harness.storage });
  expect(loggedValues(harness.state)).not.toContain("leaked-");
  expect(harness.range({ key: utf8("secret"), revision }).values).toEqual(seed % 2 === 0 ? ["current"] : []);
  expect(harness.range({ key: utf8("secret") }).values).toEqual(["later"]);
  expect(harness.state.readRevision(revision)?.stateHash).toBe(stateHash);
  for (const [at, value] of others) {
    if (at < harness.state.compactedRevision) continue;
    expect(harness.range({ key: utf8("secret2"), revision: at }).values).toEqual([value]);
    for (const erased of harness.range({ key: utf8("secret"), revision: at }).values)
      expect(erased).toMatch(/^\{\} +$/);
  }
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "a prefix loses exactly the versions that were replaced (seed %d)",
  async (seed) => {
    const [harness, prng] = [new Harness(), createPrng(`erase a prefix ${seed}`)];
    const names = ["/a", "/a0", ...Array.from({ length: 30 }, (_, i) => `/a/${i}`), "/a/", "/b/0"];
    const current = new Map<string, string>();
    const written = new Map<string, string>();
    const change = (): void => {
      const name = prng.pick(names);
      if (prng.chance(0.7)) {
        const value = `<${written.size}>`;
        harness.put(name, value.padEnd(prng.pick([8, 2_000]), "x"));
        current.set(name, value);
        written.set(value, name);
        return;
      }
      const isRange = prng.chance(0.2);
      harness.apply({ deleteRange: { key: utf8(name), ...(isRange && { rangeEnd: prefixEnd(utf8(name)) }) } });
      for (const key of current.keys()) if (isRange ? key.startsWith(name) : key === name) current.delete(key);
    };
    for (let step = 0; step < 300; step++) {
      change();
      if (prng.chance(0.2)) await harness.state.flush();
    }
    harness.put("marker");
    const { revision } = harness.state;
    const kept = new Set(current.values());
    const due = new Set(written.keys().filter((value) => written.get(value)?.startsWith("/a/") && !kept.has(value)));
    expect(due.size).toBeGreaterThan(100);

    for (const _ of harness.state.erase({ key: utf8("/a/"), revision, replacement: utf8("{}") }))
      if (prng.chance(0.3)) change();
    await harness.state.flush();

    harness.state = createStoreState({ storage: harness.storage });
    const left = new Set(loggedValues(harness.state).match(/<\d+>/g));
    expect([...written.keys()].filter((value) => left.has(value) === due.has(value))).toEqual([]);
  },
);
