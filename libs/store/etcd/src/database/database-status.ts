// A database's status, with the fields and values of `etcdutl snapshot status`.
import { byteString, crc32c, text } from "@keelson/base";
import { type BoltReading, openBolt, readBucket } from "@keelson/bolt";
import { mvccpb } from "@keelson/wire";
import { bucketNames, decodeRowName } from "./names.ts";
import { compactionOf, readSmallBuckets, storageVersionOf } from "./small-buckets.ts";

export interface DatabaseStatus {
  /** CRC-32C over all buckets with their names. */
  readonly hash: number;
  readonly revision: number;
  readonly totalKeys: number;
  /** The size of the database, without the trailing digest. */
  readonly totalBytes: number;
  /** Empty before etcd 3.6. */
  readonly storageVersion: string;
}

/** Reads all of a file of that size. Throws AppError `bolt.damaged`. */
export function* readDatabaseStatus(fileBytes: number): BoltReading<DatabaseStatus> {
  const file = yield* openBolt(fileBytes);
  const meta = yield* readSmallBuckets(file, [bucketNames.meta]);
  const keys = new KeyTally(compactionOf(meta));
  let hash = 0;
  for (const bucket of file.buckets) {
    hash = crc32c(bucket.name, hash);
    const isKeys = text(bucket.name) === bucketNames.key;
    yield* readBucket(file, bucket, (rows) => {
      for (const { key, value } of rows) {
        hash = crc32c(value, crc32c(key, hash));
        if (isKeys) keys.add(key, value);
      }
    });
  }
  const { revision, total } = keys;
  return { hash, revision, totalKeys: total, totalBytes: file.bytes, storageVersion: storageVersionOf(meta) };
}

/**
 * Counts live keys without storing them. Below the compacted revision a key has one row, and after it creations and
 * deletions adjust the count. Keys are stored only when a compaction was left unfinished.
 */
class KeyTally {
  readonly #compaction: ReturnType<typeof compactionOf>;
  readonly #unsettled = new Set<string>();
  #settled = 0;
  #marked = false;
  revision = 0;

  constructor(compaction: ReturnType<typeof compactionOf>) {
    this.#compaction = compaction;
  }

  /** etcd also counts the marker row of a bumped revision. */
  get total(): number {
    return this.#settled + this.#unsettled.size + (this.#marked ? 1 : 0);
  }

  add(name: Uint8Array, value: Uint8Array): void {
    const { revision, deleted } = decodeRowName(name);
    this.revision = revision;
    const { finished, scheduled } = this.#compaction;
    const { key, version } = mvccpb.KeyValue.decode(value);
    if (key.length === 0) this.#marked = true;
    else if (scheduled > finished) {
      if (deleted) this.#unsettled.delete(byteString(key));
      else this.#unsettled.add(byteString(key));
    } else if (deleted) this.#settled -= revision > finished ? 1 : 0;
    else if (revision <= finished || version === 1) this.#settled++;
  }
}
