// Tests the parser of address pools, and that allocation visits each address of a range once.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type AddressPool, firstFreeAddress, parseAddressPool, poolContains, poolOverlaps } from "./address-pool.ts";

const seeded = { seed: 1, numRuns: 300 };

test.each([
  "",
  "nodes",
  "10.0.0.9-10.0.0.1",
  "10.0.0.1-::2",
  "10.0.0.0/33",
  "127.0.0.0/8",
  "224.0.0.5",
  "fe80::/64",
  "::ffff:10.0.0.1",
])("%j is rejected", (item) => expect(parseAddressPool([item])).toContain(`"${item}"`));

test("any text is a pool or an error message", async () => {
  const text = fc.array(fc.oneof(fc.ipV4(), fc.ipV6(), fc.constantFrom("-", "/", "24", "0", ":", " ")), {
    maxLength: 4,
  });
  await fc.assert(
    fc.property(text, (parts) => {
      const pool = parseAddressPool([parts.join("")]);
      if (typeof pool === "string") return;
      const first = firstFreeAddress(pool, 4, new Set()) ?? firstFreeAddress(pool, 6, new Set()) ?? "";
      expect(poolContains(pool, first)).toBe(true);
    }),
    seeded,
  );
});

test("a range gives each of its addresses once", () => {
  const pool = parseAddressPool(["10.0.0.254-10.0.1.1", "2001:DB8::ffff-2001:db8::1:0"]) as AddressPool;
  const taken = new Set<string | undefined>();
  for (const family of [4, 4, 4, 4, 6, 6, 4, 6] as const)
    taken.add(firstFreeAddress(pool, family, taken as Set<string>));
  expect([...taken]).toEqual([
    "10.0.0.254",
    "10.0.0.255",
    "10.0.1.0",
    "10.0.1.1",
    "2001:db8::ffff",
    "2001:db8::1:0",
    undefined,
  ]);
  expect([poolOverlaps(pool, "10.0.1.0/24"), poolOverlaps(pool, "10.0.2.0/24")]).toEqual([true, false]);
});
