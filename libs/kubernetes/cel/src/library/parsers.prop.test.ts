// Proves the small parsers of the library on random input: what is printed is read again, and nothing makes them throw.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { Cel } from "../mod.ts";
import { Duration, parseGoDuration, parseTimestamp, Timestamp } from "../runtime/time.ts";
import { formatAddress, parseAddress } from "./address-bits.ts";

const settings = { seed: 14, numRuns: 300 };

it("addresses are read as they were printed", async () => {
  const addresses = fc.oneof(
    fc.bigInt({ min: 0n, max: 2n ** 32n - 1n }).map((bits) => ({ family: 4 as const, bits })),
    fc.bigInt({ min: 0n, max: 2n ** 128n - 1n }).map((bits) => ({ family: 6 as const, bits })),
    // Runs of zeros, which the short form leaves out.
    fc.array(fc.constantFrom(0n, 0n, 1n), { minLength: 8, maxLength: 8 }).map((groups) => ({
      family: 6 as const,
      bits: groups.reduce<bigint>((bits, group) => (bits << 16n) | group, 0n),
    })),
  );
  await fc.assert(
    fc.property(addresses, (address) => {
      expect(parseAddress(formatAddress(address))).toEqual(address);
    }),
    settings,
  );
});

it("durations and timestamps are read as they were printed", async () => {
  const nanos = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
  await fc.assert(
    fc.property(nanos, fc.integer({ min: -1_439, max: 1_439 }), (value, offsetMinutes) => {
      expect(parseGoDuration(new Duration(value).toString())?.nanos).toBe(value);
      expect(parseTimestamp(new Timestamp(value, offsetMinutes).toString())?.nanos).toBe(value);
    }),
    settings,
  );
});

it("no text makes a test function fail", async () => {
  const cel = new Cel({ text: { kind: "string" } });
  const all = cel.compile(
    "[isURL(text), isIP(text), isCIDR(text), isSemver(text), isSemver(text, true), isQuantity(text)].size() == 6",
  );
  if (!all.ok) throw new Error(all.problem);
  const texts = fc.oneof(fc.string({ unit: "binary" }), fc.stringMatching(/^[0-9a-f:./%?=v-]{0,40}$/));
  await fc.assert(
    fc.property(texts, (text) => {
      expect(all.program.run({ text })).toMatchObject({ ok: true, value: true });
    }),
    settings,
  );
});
