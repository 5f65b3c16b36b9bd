// Proves that the comparison finds every kind of difference, also in a key that changes while it is being compared.
import { AppError, compareBytes, equalBytes, type Init, utf8 } from "@keelson/base";
import type { etcdserverpb, mvccpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { Comparison } from "./comparison.ts";
import { comparePageKeys } from "./limits.ts";
import { zeroKey } from "./source.ts";

const keyAt = (i: number): Uint8Array => utf8(`key-${String(i).padStart(5, "0")}`);
const kvAt = (i: number): mvccpb.KeyValue => ({
  key: keyAt(i),
  value: utf8("v"),
  createRevision: 2,
  modRevision: 2,
  version: 1,
  lease: 0n,
});
const count = comparePageKeys + 10;

function select(all: readonly mvccpb.KeyValue[], { key = zeroKey, rangeEnd, limit }: Init<etcdserverpb.RangeRequest>) {
  const kvs = all.filter((kv) =>
    rangeEnd === undefined
      ? equalBytes(kv.key, key)
      : compareBytes(kv.key, key) >= 0 && (rangeEnd === zeroKey || compareBytes(kv.key, rangeEnd) < 0),
  );
  return { header: undefined, kvs: kvs.slice(0, limit), more: kvs.length > (limit ?? Infinity), count: kvs.length };
}

function twoSides() {
  const ours = Array.from({ length: count }, (_, i) => kvAt(i));
  const theirs = [...ours];
  const duringReads: (() => void)[] = [];
  const comparison = new Comparison(
    { revision: 2, keyCount: count, range: (request) => select(ours, request) },
    {
      range: async (request) => select(theirs, request),
      get: async (keys) => {
        const kvs = keys.flatMap((key) => select(theirs, { key }).kvs);
        duringReads.shift()?.();
        return kvs;
      },
    },
  );
  return { ours, theirs, duringReads, comparison };
}

test.for([{ value: utf8("w") }, { createRevision: 1 }, { modRevision: 1 }, { version: 2 }, { lease: 7n }])(
  "another field is named: %o",
  async (field) => {
    const { theirs, comparison } = twoSides();
    theirs[count - 1] = { ...kvAt(count - 1), ...field };
    await expect(comparison.run()).rejects.toThrow(`has another ${Object.keys(field).join()}`);
  },
);

test.for([0, comparePageKeys - 1, comparePageKeys, count - 1])("key %i is missed on neither side", async (i) => {
  for (const side of ["ours", "theirs"] as const) {
    const sides = twoSides();
    sides[side].splice(i, 1);
    await expect(sides.comparison.run()).rejects.toThrow(`${i}"`);
  }
});

test("a key is compared again after a failed read, and after a change during a read", async () => {
  const { ours, duringReads, comparison } = twoSides();
  comparison.changed(keyAt(3));
  duringReads.push(
    () => {
      throw new AppError("store.unavailable", "no leader");
    },
    () => {
      ours[3] = { ...kvAt(3), version: 2 };
      comparison.changed(keyAt(3));
    },
  );
  await expect(comparison.run()).rejects.toThrow("no leader");
  await comparison.run();
  await expect(comparison.run()).rejects.toThrow("has another version");
});

test("the counts show a key that came without an event", async () => {
  const { theirs, comparison } = twoSides();
  await comparison.run();
  await comparison.compareCounts();
  theirs.push(kvAt(count));
  await expect(comparison.compareCounts()).rejects.toThrow(`etcd has ${count + 1} keys`);
});
