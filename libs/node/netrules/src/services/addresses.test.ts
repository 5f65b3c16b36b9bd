// Proves that each address has one canonical form, and that the prefixes of a set never overlap.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { addressesOf, coversAddress, prefixesOf, readAddress } from "./addresses.ts";

test("spellings of an IPv6 address are one address", () => {
  const spellings = ["fd00::10", "FD00:0::0010", "fd00:0:0:0:0:0:0:10", "fd00::0.0.0.16"];
  expect(new Set(spellings.map((text) => readAddress(text)?.text))).toEqual(new Set(["fd00:0:0:0:0:0:0:10"]));
  expect(readAddress("::")?.text).toBe("0:0:0:0:0:0:0:0");
  expect(readAddress("10.0.0.256")).toBeUndefined();
});

test("addresses of the other family are left out", () => {
  expect(addressesOf([" 10.0.0.1", "fd00::1", "10.0.0.1", undefined, "x"], 4)).toEqual(["10.0.0.1"]);
});

test("prefixes within others, and bits beyond the prefix, go", () => {
  expect(prefixesOf(["10.1.0.0/16", "10.0.0.9/8", "fd00::/8", "192.168.7.1/32"], 4)).toEqual([
    "10.0.0.0/8",
    "192.168.7.1/32",
  ]);
  expect(prefixesOf(["fd00:1::/32", "fd00::/16"], 6)).toEqual(["fd00:0:0:0:0:0:0:0/16"]);
  expect(prefixesOf(["0.0.0.0/0", "1.2.3.4/32"], 4)).toEqual(["0.0.0.0/0"]);
});

test("what any IPv4 prefix covers stays covered, once", async () => {
  const prefix = fc.record({ start: fc.integer({ min: 0, max: 0xff }), length: fc.integer({ min: 24, max: 32 }) });
  await fc.assert(
    fc.property(fc.array(prefix, { maxLength: 8 }), fc.integer({ min: 0, max: 0xff }), (prefixes, probe) => {
      const covers = (text: string): boolean => {
        const [address = "", length = ""] = text.split("/");
        const shift = 32 - Number(length);
        return Number(address.split(".")[3]) >> shift === probe >> shift;
      };
      const texts = prefixes.map(({ start, length }) => `10.0.0.${start}/${length}`);
      expect(prefixesOf(texts, 4).filter(covers)).toHaveLength(texts.some(covers) ? 1 : 0);
    }),
  );
});

test("prefixes cover the addresses within them, also one that stands alone", () => {
  const prefixes = ["10.1.0.0/16", "10.2.0.1/32"];
  const covered = ["10.1.2.3", "10.2.0.1", "10.2.0.2"].map((address) => coversAddress(prefixes, address, 4));
  expect(covered).toEqual([true, true, false]);
  expect(coversAddress([], "10.1.2.3", 4)).toBe(false);
});
