// Makes a store member's data directory from a generated history: the archive through its own writer, and the last
// state through the restore of a snapshot.
import { readdirSync, renameSync, statSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createNodeClock, createNodeDisk } from "@keelson/adapters/node";
import { createNodeSecrets, createZstd, openLmdbStorage } from "@keelson/adapters/store";
import { archiveDirectory, fillArchive } from "@keelson/archive";
import { utf8 } from "@keelson/base";
import { type BoltRow, writeBolt } from "@keelson/bolt";
import { firstIdentity, restoreBackup } from "@keelson/service-store/member";
import { silentTelemetry } from "@keelson/sim";
import { mvccpb } from "@keelson/wire";
import { daySeconds, type Month } from "./month.ts";
import type { RevisionLog } from "./revision-log.ts";

export type Member = { readonly dataDir: string; readonly peerUrl: string; readonly token: string };

/** The last day has all of its heartbeats. Resolves with the size of the archive. */
export async function writeDataDirectory(
  { dataDir, peerUrl, token }: Member,
  month: Month,
  days: number,
): Promise<number> {
  const identity = firstIdentity({ initialCluster: [{ peerUrls: [peerUrl] }], advertisePeerUrls: [peerUrl], token });
  const world = { disk: createNodeDisk(), compression: createZstd(), secrets: createNodeSecrets() };
  const [directory, snapshot] = [`${dataDir}.archive`, `${dataDir}.db`];
  await mkdir(dirname(dataDir), { recursive: true });
  for (const [until, isThinned] of [
    [days - 1, true],
    [days, false],
  ] as const) {
    const revisions = month.until(until * daySeconds, { isThinned });
    await fillArchive(world, {
      directory,
      clusterId: identity.clusterId,
      after: month.log.taken,
      revisions,
      isThinned,
    });
  }
  await writeFile(snapshot, snapshotOf(month.log));
  const openStorage = (directory: string): ReturnType<typeof openLmdbStorage> => openLmdbStorage({ directory });
  await restoreBackup({ ...world, clock: createNodeClock(), telemetry: silentTelemetry, openStorage }, snapshot, {
    ...{ dataDir, identity, bumpRevision: 0, markCompacted: true, skipHashCheck: true },
  });
  const bytes = readdirSync(directory).reduce((sum, name) => sum + statSync(join(directory, name)).size, 0);
  renameSync(directory, join(dataDir, archiveDirectory));
  return bytes;
}

/** An etcd database with the live keys. A row without a key raises its revision to the last one. */
function snapshotOf({ live, revision }: RevisionLog): Iterable<Uint8Array> {
  const rowOf = (at: number, value: Uint8Array): BoltRow => {
    const key = Buffer.alloc(17);
    key.writeBigUInt64BE(BigInt(at));
    key.write("_", 8);
    return { key, value };
  };
  const kvs = [...live.values()].sort((a, b) => a.modRevision - b.modRevision);
  const content = kvs.map((kv) => rowOf(kv.modRevision, mvccpb.KeyValue.encode(kv)));
  if (kvs.at(-1)?.modRevision !== revision) content.push(rowOf(revision, new Uint8Array(0)));
  const bytes = content.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return writeBolt([{ name: utf8("key"), rows: content.length, bytes, keyBytesMax: 17, content }]);
}
