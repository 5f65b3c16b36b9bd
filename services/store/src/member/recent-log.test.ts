// Proves that the recent revisions are bounded by the memory that they keep alive, not by their own length.
import type { RevisionRecord } from "@keelson/mvcc";
import { expect, test } from "vitest";
import { recentBytesMax } from "./limits.ts";
import { RecentLog } from "./recent-log.ts";

const slabBytes = 256 * 1024;

test.each([
  { name: "all that share a slab", perSlab: 1_000, kept: 1_000 },
  { name: "few that each hold one", perSlab: 1, kept: recentBytesMax / slabBytes - 1 },
])("of 1,000 small revisions it keeps $name", ({ perSlab, kept }) => {
  const log = new RecentLog();
  let slab = new Uint8Array(0);
  for (let revision = 0; revision < 1_000; revision++) {
    if (revision % perSlab === 0) slab = new Uint8Array(slabBytes);
    log.push({ revision, events: [{ kvBytes: slab.subarray(0, 200) }] } as unknown as RevisionRecord);
  }
  expect(log.read(1_000 - kept, Infinity)).toHaveLength(kept);
  expect(log.read(999 - kept, Infinity)).toBeUndefined();
});
