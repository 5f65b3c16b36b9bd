// Proves that a small change costs a small part of its object, also when every change is sealed on its own.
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
