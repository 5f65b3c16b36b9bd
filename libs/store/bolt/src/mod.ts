// Reads and writes files of bbolt, etcd's storage engine.
export { damaged } from "./damaged.ts";
export { type BoltFile, type BoltReading, openBolt, readBucket, type Wanted } from "./read.ts";
export { readMeta } from "./meta.ts";
export type { BoltRow, LazyValue, RowToWrite } from "./page.ts";
export { boltFileBytes, type BucketSize, type BucketToWrite, writeBolt } from "./write.ts";
