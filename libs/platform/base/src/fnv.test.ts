// The hashes equal those of Go's hash/fnv.
import { expect, test } from "vitest";
import { utf8 } from "./bytes.ts";
import { fnv32, fnv32Text, fnv64 } from "./fnv.ts";

test.each([
  ["", 0x811c9dc5, 0xcbf29ce484222325n],
  ["a", 0xe40c292c, 0xaf63dc4c8601ec8cn],
  ["foobar", 0xbf9cf968, 0x85944171f73967e8n],
])("%j", (text, short, long) => {
  expect([fnv32(utf8(text)), fnv32Text(text), fnv64(utf8(text))]).toEqual([short, short, long]);
});
