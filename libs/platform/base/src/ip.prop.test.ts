// Addresses are read and printed as Go's net/netip does, and survive every conversion.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { must } from "./assert.ts";
import { formatIp, formatIpUncompressed, ipFamily, ipFromNumber, ipToNumber, parseIp, unmapIp } from "./ip.ts";

const runs = { seed: 1, numRuns: 300 };

test.each([
  ["10.0.0.1", "10.0.0.1"],
  ["0:0:0:0:0:0:0:0", "::"],
  ["FD00:0000::00a", "fd00::a"],
  ["1:0:0:2:0:0:3:4", "1::2:0:0:3:4"],
  ["1:0:0:2:0:0:0:4", "1:0:0:2::4"],
  ["1:2:3:4:5:6:7::", "1:2:3:4:5:6:7:0"],
  ["::1.2.3.4", "::102:304"],
  ["1:2:3:4:5:6:1.2.3.4", "1:2:3:4:5:6:102:304"],
  ["::ffff:a00:1", "::ffff:10.0.0.1"],
])("%s is %s", (text, canonical) => {
  expect(formatIp(must(parseIp(text), "an address"))).toBe(canonical);
});

test("other texts are not addresses", () => {
  const ipv4 = ["", "1.2.3", "1.2.3.4.", "1.2.3.256", "01.2.3.4", " 1.2.3.4", "1.2.3.4\n", "1.2.3.4:80"];
  const ipv6 = [":", ":::", "1::2::3", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8::", "::12345", "::g", "fe80::1%eth0", "[::1]"];
  const mixed = ["1.2.3.4::", "1.2.3.4::1.2.3.4", "::1.2.3.4:5", "::01.2.3.4", "1:2:3:4:5:6:7:1.2.3.4"];
  expect([...ipv4, ...ipv6, ...mixed].filter((text) => (parseIp(text) ?? ipFamily(text)) !== undefined)).toEqual([]);
});

test("only an IPv4-mapped address is unmapped", () => {
  const texts = ["::ffff:1.2.3.4", "1::ffff:1.2.3.4", "::1.2.3.4", "1.2.3.4"];
  const unmapped = texts.map((text) => formatIp(unmapIp(must(parseIp(text), "an address"))));
  expect(unmapped).toEqual(["1.2.3.4", "1::ffff:102:304", "::102:304", "1.2.3.4"]);
});

test("an address survives both texts and its number", async () => {
  const group = fc.oneof(fc.constant([0, 0]), fc.constant([255, 255]), fc.tuple(fc.nat(255), fc.nat(255)));
  const addresses = fc.constantFrom(2, 8).chain((count) => fc.array(group, { minLength: count, maxLength: count }));
  const property = fc.property(addresses, (groups) => {
    const ip = Uint8Array.from(groups.flat());
    const family = ip.length === 4 ? 4 : 6;
    expect(ipFamily(formatIp(ip))).toBe(family);
    expect(parseIp(formatIp(ip))).toEqual(ip);
    expect(parseIp(formatIpUncompressed(ip).toUpperCase())).toEqual(ip);
    expect(ipFromNumber(ipToNumber(ip), family)).toEqual(ip);
  });
  await fc.assert(property, runs);
});
