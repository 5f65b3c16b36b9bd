// Proves that cursors survive their text form, and that an event's head is found whatever its strings contain.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { formatCursor, parseCursor } from "./cursor.ts";
import { eventLine } from "./feed.ts";
import { parseEventHead } from "./follow.ts";

const hex = fc.stringMatching(/^[\da-f]{1,32}$/);
const positions = fc.record({
  lineage: hex,
  scope: hex,
  revision: fc.integer({ min: 0, max: 1e14 }),
  isInSnapshot: fc.boolean(),
  key: fc.uint8Array(),
});

test("a cursor reads back as its position, and needs no escaping in a URL", async () => {
  const property = fc.property(positions, (position) => {
    expect(parseCursor(encodeURIComponent(formatCursor(position)))).toEqual(position);
  });
  await fc.assert(property, { seed: 1 });
});

test("the stored format stays readable, and other text is no cursor", () => {
  const position = { lineage: "ab", scope: "cd", revision: 17, isInSnapshot: true, key: Uint8Array.of(0x2f, 0x61) };
  expect(parseCursor("1.ab.cd.17.sL2E")).toEqual(position);
  for (const text of ["", "17", "2.ab.cd.17.c", "1.ab.cd.-1.c", "1.ab.cd.17.cL"])
    expect(parseCursor(text)).toBeUndefined();
});

test("the head of a line is everything but its objects", async () => {
  const keys = fc.string({ unit: fc.constantFrom(',"before":', ',"after":', "\\", '"', ",", "}", "after") });
  const property = fc.property(positions, keys, (position, key) => {
    const line = eventLine("update", position, { key, before: { key, after: 1 }, after: { key } });
    expect(parseEventHead(line)).toEqual(JSON.parse(eventLine("update", position, { key })));
  });
  await fc.assert(property, { seed: 1 });
});
