// Proves that a member stops writes while it still has the space to delete its keys, and accepts them again afterwards.
import { expect, test } from "vitest";
import { isNearlyFull } from "./disk-alarm.ts";

const mb = 1_000_000;
const filled = { totalBytes: 500 * mb, usedBytes: 490 * mb, liveBytes: 200 * mb, keys: 200_000 };
const emptied = { ...filled, usedBytes: 250 * mb, replacedBytes: 220 * mb, liveBytes: 0, keys: 0 };

test.each([
  { what: "many keys", database: filled, freeMb: 150, isFull: true },
  { what: "few keys", database: { ...filled, keys: 200 }, freeMb: 150, isFull: false },
  { what: "keys that are deleted and compacted", database: emptied, freeMb: 10, isFull: false },
  { what: "keys that are deleted and compacted", database: emptied, freeMb: 1, isFull: true },
])("with $what and $freeMb MB free, the disk is full: $isFull", ({ database, freeMb, isFull }) => {
  expect(isNearlyFull({ totalBytes: 700 * mb, freeBytes: freeMb * mb }, database)).toBe(isFull);
});
