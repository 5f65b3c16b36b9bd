// How much of a long list is encoded in one turn, by how long the other requests took.
import { expect, test } from "vitest";
import { listChunkBytes, listSliceMax } from "../limits.ts";
import { TimeSlices } from "./time-slices.ts";

test.each([
  { name: "one chunk on an idle server", othersMs: 0, chunkMs: 5, chunks: 1 },
  { name: "as much time as the others took", othersMs: 20, chunkMs: 5, chunks: 4 },
  { name: "a bounded time after a stall", othersMs: 5_000, chunkMs: 10, chunks: listSliceMax.ms / 10 },
  { name: "a bounded size", othersMs: 20, chunkMs: 0, chunks: listSliceMax.bytes / listChunkBytes },
])("a slice has $name", async ({ othersMs, chunkMs, chunks }) => {
  let nowMs = 0;
  const soon = (callback: () => void) => {
    nowMs += othersMs;
    callback();
  };
  const slices = new TimeSlices({ monoMs: () => nowMs, soon });
  await slices.next();
  for (let chunk = 1; chunk <= chunks; chunk++) {
    nowMs += chunkMs;
    expect(slices.endsAfter(listChunkBytes)).toBe(chunk === chunks);
  }
});
