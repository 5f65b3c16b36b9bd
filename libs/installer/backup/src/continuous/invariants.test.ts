// Proves that the backup's assertions stop a write or a removal that would lose revisions.
import { expect, test } from "vitest";
import { assertReplaces, assertStaysRestorable, assertWholeSegment } from "./invariants.ts";
import { type ListedFile, withFile } from "./names.ts";
import { timelineOf } from "./timelines.ts";

const id = { timeline: 1, store: "0".repeat(16) };
const file = (kind: ListedFile["kind"], first: number, last = first): ListedFile =>
  withFile({ ...id, kind, first, last, timeMs: 0, writer: "00000000" });

test("a segment must hold what its name says", () => {
  const part = (first: number, last: number) => ({ first, last, bytes: 1 });
  const name = file("log0", 5, 9);
  const proof = { hashes: [1, 2, 3, 4, 5, 6], runIds: [], madeAfterMs: {}, metas: {} };
  assertWholeSegment(name, { parts: [part(5, 6), part(7, 9)], proof });
  expect(() => assertWholeSegment(name, { parts: [part(5, 6), part(8, 9)], proof })).toThrow("no hole");
  expect(() => assertWholeSegment(name, { parts: [part(5, 8)], proof })).toThrow("ends where");
  expect(() => assertWholeSegment(name, { parts: [part(5, 9)], proof: { ...proof, hashes: [1] } })).toThrow("hash");
});

test("a merge removes only what its result holds", () => {
  const merged = file("log1", 5, 9);
  assertReplaces(merged, [file("log0", 5, 8), file("log0", 7, 9)]);
  expect(() => assertReplaces(merged, [file("log0", 7, 10)])).toThrow("every revision");
  expect(() => assertReplaces(merged, [{ ...file("log0", 7), timeline: 2 }])).toThrow("timeline");
  for (const input of [merged, file("base", 7)]) expect(() => assertReplaces(merged, [input])).toThrow("lower levels");
});

test("retention removes nothing that a remaining base needs", () => {
  const old = [file("base", 1), file("log1", 2, 4)];
  const timeline = timelineOf(id, [...old, file("base", 6), file("log1", 5, 9)]);
  assertStaysRestorable(timeline, old);
  expect(() => assertStaysRestorable(timeline, old.slice(1))).toThrow("keeps its segments");
  expect(() => assertStaysRestorable(timeline, [...old, file("log1", 5, 9)])).toThrow("keeps its segments");
  expect(() => assertStaysRestorable(timeline, timeline.bases)).toThrow("newest base");
});
