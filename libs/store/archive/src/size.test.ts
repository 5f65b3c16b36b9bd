// Proves that a small change costs a small part of its object, also when every change is sealed on its own, and that
// merges rewrite little.
import { createPrng } from "@keelson/base";
import { createMemoryDisk } from "@keelson/sim";
import { expect, test } from "vitest";
import { Archive, nextMerge, segmentChunks } from "./mod.ts";
import { edited, ModelStore, noCompression, randomBytes } from "./testing/model-store.ts";

test("an hourly change to 8 KB that cannot be compressed costs less than a tenth of it", async () => {
  const options = { disk: createMemoryDisk(), compression: noCompression, directory: "/a", clusterId: 1n };
  const [archive, store, random] = [new Archive(options), new ModelStore(), createPrng(1)];
  const hours = 48;
  for (let hour = 0; hour < hours; hour++) {
    store.timeMs += 3_600_000;
    const last = store.write(["/pod", edited(random, store.valueOf("/pod") ?? randomBytes(random, 8_000))]);
    await archive.add(segmentChunks(store.revisions.splice(0), { ...options, after: last - 1, last }));
    const sources = nextMerge(archive.segments, { retentionMs: 30 * 86_400_000, bytesMax: Infinity });
    if (sources.length > 0) await archive.merge(sources);
  }
  expect(archive.bytes / hours).toBeLessThan(800);
  expect(archive.segments).toHaveLength(2);
});

test.each([
  { rate: "few revisions", revisions: 1, rewritesMax: 3.5, segmentsLimit: 24 },
  { rate: "many revisions a second", revisions: 4_096, rewritesMax: 2.1, segmentsLimit: 40 },
])("$rate are rewritten a few times, and lie in few segments", ({ revisions, rewritesMax, segmentsLimit }) => {
  const sealedBytes = 512 * 1024;
  const sealed = 2_000;
  const segmentOf = (after: number, last: number) => ({
    summary: { clusterId: 1n, after, last, revisions, firstTimeMs: 0, lastTimeMs: 0, isThinned: false },
    bytes: (last - after) * sealedBytes,
  });
  const segments: ReturnType<typeof segmentOf>[] = [];
  let [rewrittenBytes, segmentsMax] = [0, 0];
  for (let last = 1; last <= sealed; last++) {
    segments.push(segmentOf(last - 1, last));
    const sources = nextMerge(segments, { retentionMs: Infinity, bytesMax: Infinity });
    const [oldest, newest] = [sources[0], sources.at(-1)];
    if (oldest !== undefined && newest !== undefined) {
      const merged = segmentOf(oldest.summary.after, newest.summary.last);
      segments.splice(segments.indexOf(oldest), sources.length, merged);
      rewrittenBytes += merged.bytes;
    }
    segmentsMax = Math.max(segmentsMax, segments.length);
  }
  expect(rewrittenBytes / (sealed * sealedBytes)).toBeLessThan(rewritesMax);
  expect(segmentsMax).toBeLessThan(segmentsLimit);
});

test.each([
  { what: "incompressible values", megabytes: 16, spanMs: 2_000, limitGigabytes: 2, merged: 0 },
  { what: "small changes to such values", megabytes: 8, spanMs: 2_000, limitGigabytes: 2, merged: 16 },
  { what: "rare changes", megabytes: 16, spanMs: 300_000, limitGigabytes: 2, merged: 8 },
  { what: "an archive without a size limit", megabytes: 16, spanMs: 2_000, limitGigabytes: Infinity, merged: 8 },
])("of the large segments of $what, $merged are merged", ({ megabytes, spanMs, limitGigabytes, merged }) => {
  const segments = Array.from({ length: 20 }, (_, i) => ({
    summary: {
      ...{ clusterId: 1n, after: 2_000 * i, last: 2_000 * (i + 1), revisions: 2_000, isThinned: false },
      ...{ firstTimeMs: i * spanMs, lastTimeMs: (i + 1) * spanMs },
    },
    bytes: megabytes * 1024 ** 2,
  }));
  expect(nextMerge(segments, { retentionMs: Infinity, bytesMax: limitGigabytes * 1024 ** 3 })).toHaveLength(merged);
});
