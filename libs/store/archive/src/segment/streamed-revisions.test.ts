// Proves that revisions which are read on demand make the same segment as revisions in memory.
import { compareBytes, concatBytes, createPrng, must } from "@keelson/base";
import { expect, test } from "vitest";
import { encodeSegment, streamedSegmentChunks } from "../mod.ts";
import { edited, ModelStore, noCompression, randomBytes } from "../testing/model-store.ts";
import { logRowOf } from "./change.ts";

test("the segment is the same, and ends with the last row", () => {
  const [store, random] = [new ModelStore(), createPrng(1)];
  const change = (key: string): [string, Uint8Array] => [
    key,
    edited(random, store.valueOf(key) ?? randomBytes(random, 600)),
  ];
  for (let i = 0; i < 700; i++) store.write(change(`/b${random.below(40)}`), ...(i % 9 === 0 ? [change("/a")] : []));
  const { revisions } = store;
  const last = must(revisions.at(-1), "it has revisions").revision;
  const options = { clusterId: 1n, after: 1, compression: noCompression };
  const placed = revisions.flatMap(({ revision, events }) =>
    events.map((event, sub) => ({ event, revision, sub, isAlone: events.length === 1 })),
  );
  const keyOf = ({ event }: (typeof placed)[number]) => must(event.kv, "an event has a key").key;
  const source = {
    rows: () => revisions.map(logRowOf),
    eventsByKey: () => placed.toSorted((a, b) => compareBytes(keyOf(a), keyOf(b))),
  };
  const streamed = concatBytes([...streamedSegmentChunks(source, { ...options, last: last + 100 })]);
  expect(compareBytes(streamed, encodeSegment(revisions, { ...options, last }))).toBe(0);
});
