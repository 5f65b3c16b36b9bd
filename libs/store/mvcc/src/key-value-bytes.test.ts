// Proves that the hand-written encoders agree with the generated ones, and that peeking agrees with decoding.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { mvccpb } from "@keelson/wire";
import {
  createRevisionOf,
  keyOf,
  keyValueLength,
  leaseOf,
  modRevisionOf,
  referenceTo,
  summaryOf,
  valueSpan,
  versionOf,
  withoutValue,
  writeKeyValue,
} from "./key-value-bytes.ts";

const number = fc.oneof(fc.maxSafeNat(), fc.nat(300), fc.constant(0));
const keyValue = fc.record({
  key: fc.uint8Array({ minLength: 1, maxLength: 300 }),
  createRevision: number,
  modRevision: number,
  version: number,
  value: fc.uint8Array({ maxLength: 300 }),
  lease: fc.oneof(
    fc.constant(0n),
    fc.bigInt({ min: 1n, max: 2n ** 29n }),
    fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
  ),
});

test("a key-value has the generated encoder's bytes, and its parts are found in them", async () => {
  await fc.assert(
    fc.property(keyValue, (kv) => {
      const bytes = new Uint8Array(keyValueLength(kv));
      expect(writeKeyValue(bytes, 0, kv)).toBe(bytes.length);
      expect(bytes).toEqual(mvccpb.KeyValue.encode(kv));
      expect(keyOf(bytes)).toEqual(kv.key);
      expect(modRevisionOf(bytes)).toBe(kv.modRevision);
      expect([createRevisionOf(bytes), versionOf(bytes)]).toEqual([kv.createRevision, kv.version]);
      expect([valueSpan(bytes).length, leaseOf(bytes)]).toEqual([kv.value.length, kv.lease]);
      const { createRevision, version, lease, value } = kv;
      for (const stored of value.length === 0 ? [bytes] : [bytes, referenceTo(bytes, 1), referenceTo(bytes, 300)])
        expect(summaryOf(stored)).toEqual({ stored, createRevision, version, lease, valueLength: value.length });
      const bare = mvccpb.KeyValue.decode(withoutValue(bytes));
      expect(bare).toEqual({ ...kv, value: new Uint8Array(0), lease: 0n });
    }),
  );
});
