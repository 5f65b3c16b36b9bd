// Proves that the search for a leaked marker sees through each encoding that it claims to.
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { findMarker } from "./find-marker.ts";

const marker = "Zq7xK2mWv9RtLp4c";
const base64 = (value: string | Buffer): string => Buffer.from(value).toString("base64");

test.each([
  [`changed to ${marker.slice(0, 12)}…`, "text"],
  [`password: ${base64(marker)}`, "base64 of text"],
  [`Basic/${base64(`user:${marker}`)}`, "base64 of text"],
  [`a${Buffer.from(marker).toString("hex")}`, "hex of text"],
  [JSON.stringify(Buffer.from(marker)), "numbers of text"],
  [JSON.stringify(new TextEncoder().encode(marker)), "numbers of text"],
  [base64(base64(gzipSync(JSON.stringify({ data: base64(marker) })))), "base64 of base64 of gzip of base64 of text"],
  [`password: ${base64("another value of this length")}`, undefined],
])("%s", (text, expected) => {
  expect(findMarker(Buffer.from(text), marker)).toBe(expected);
});
