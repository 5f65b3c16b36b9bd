// `node test/judges/archive/main.ts`: the bytes that a change costs in the archive, with its cause. Segments are sealed every
// five minutes of generated time, and merged and thinned as a member does it. The exit code is 1 when a change to a
// large object costs more than a tenth of it.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNodeDisk } from "@keelson/adapters/node";
import { createZstd } from "@keelson/adapters/zstd";
import { Archive, keysWithPrefix, nextMerge, segmentChunks, thinning } from "@keelson/archive";
import { ModelStore } from "@keelson/archive/testing";
import { createPrng, utf8 } from "@keelson/base";
import { cause, large, lease, type Versions } from "./objects.ts";

interface Case {
  readonly name: string;
  readonly objects: readonly Versions[];
  readonly everyMs: number;
  readonly hours: number;
  readonly isThinned?: boolean;
}

const hourMs = 3_600_000;
const sealMs = 5 * 60_000;
const retention = { retentionMs: 720 * hourMs, bytesMax: 2 * 1024 ** 3 };
const random = createPrng("archive");
const leases = (): Versions[] => Array.from({ length: 100 }, (_, i) => lease(random, `node-${i}`));

const cases: readonly Case[] = [
  { name: "100 Leases, every 10 s", objects: leases(), everyMs: 10_000, hours: 2 },
  { name: "100 Leases, every 10 s, thinned", objects: leases(), everyMs: 10_000, hours: 2, isThinned: true },
  { name: "pod, every 10 s", objects: [large(random, "Pod", 8_000)], everyMs: 10_000, hours: 2 },
  { name: "pod, every hour", objects: [large(random, "Pod", 8_000)], everyMs: hourMs, hours: 72 },
  { name: "ConfigMap, every 10 s", objects: [large(random, "ConfigMap", 85_000)], everyMs: 10_000, hours: 2 },
  { name: "ConfigMap, every hour", objects: [large(random, "ConfigMap", 85_000)], everyMs: hourMs, hours: 72 },
];

const say = (line: string): void => void process.stdout.write(`${line}\n`);
say("| Change | Object, bytes | Revisions | Bytes per revision | Share of the object |");
say("|---|---|---|---|---|");
for (const one of cases) {
  const directory = mkdtempSync(join(tmpdir(), "keelson-archive-"));
  try {
    const { bytes, revisions } = await measure(one, directory);
    const objectBytes = one.objects[0]?.(0).length ?? 0;
    const share = bytes / revisions / objectBytes;
    const cells = [one.name, objectBytes, revisions, (bytes / revisions).toFixed(1), `${(100 * share).toFixed(1)}%`];
    say(`| ${cells.join(" | ")} |`);
    if (one.objects.length === 1 && share > 0.1) process.exitCode = 1;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function measure({ objects, everyMs, hours, isThinned }: Case, directory: string) {
  const options = { disk: createNodeDisk(), compression: createZstd(), directory, clusterId: 1n };
  const archive = new Archive(options);
  const store = new ModelStore();
  const endMs = store.timeMs + hours * hourMs;
  while (store.timeMs < endMs) {
    const after = store.revision;
    for (const sealAtMs = store.timeMs + sealMs; store.timeMs < sealAtMs;) {
      for (const [i, next] of objects.entries()) {
        store.timeMs += everyMs / objects.length;
        store.write([`/registry/objects/default/node-${i}`, next(store.timeMs)]);
      }
    }
    const revisions = store.revisions
      .splice(0)
      .map((made) => ({ ...made, cause: utf8(cause(random, `system:node:node-${made.revision % 100}`, made.timeMs)) }));
    await archive.add(segmentChunks(revisions, { ...options, after, last: store.revision }));
    while (nextMerge(archive.segments, retention).length > 0)
      await archive.merge(nextMerge(archive.segments, retention));
  }
  if (isThinned === true) {
    for (const segment of archive.segments)
      await archive.edit(segment, await thinning(segment, { ranges: [keysWithPrefix(utf8("/"))], held: [] }));
  }
  const { bytes } = archive;
  await archive.close();
  return { bytes, revisions: store.revision - 1 };
}
