// Finds the rows of an etcd database that hold the current value of a key.
import { byteString } from "@keelson/base";
import { type BoltReading, type BoltRow, openBolt, readBucket } from "@keelson/bolt";
import { mvccpb } from "@keelson/wire";
import { bucketNames, decodeRowName, nameOf } from "./names.ts";

/**
 * Visits the keys that exist at the database's last revision, oldest change first. It reads the file twice, and keeps
 * every key in memory, but no values. Throws AppError `bolt.damaged`.
 */
export function* readLiveKeys(fileBytes: number, visit: (kv: mvccpb.KeyValue) => void): BoltReading<void> {
  const file = yield* openBolt(fileBytes);
  const bucket = file.buckets.find(({ name }) => nameOf(name) === bucketNames.key);
  if (bucket === undefined) return;
  const eachRow = (use: (row: BoltRow, position: number) => void): BoltReading<void> => {
    let position = 0;
    return readBucket(file, bucket, (rows) => {
      for (const row of rows) use(row, position++);
    });
  };
  const lastPositions = new Map<string, number>();
  yield* eachRow((row, position) => {
    const { key } = mvccpb.KeyValue.decode(row.value);
    if (decodeRowName(row.key).deleted) lastPositions.delete(byteString(key));
    else if (key.length > 0) lastPositions.set(byteString(key), position);
  });
  const live = new Set(lastPositions.values());
  yield* eachRow((row, position) => {
    if (live.has(position)) visit(mvccpb.KeyValue.decode(Uint8Array.from(row.value)));
  });
}
