// Names that only Keelson's own packages use. No release promises them.
export { ArrivingBytes } from "./arriving-bytes.ts";
export { dataFormat, readFormat } from "./data-format.ts";
export { GrowingBytes } from "./growing-bytes.ts";
export { type FilesToCopy, listedFileBytes } from "./log/entry-log.ts";
export { OldTables } from "./old-tables.ts";
export { FileCopy } from "./log/file-copy.ts";
export { valueSpan } from "./key-value-bytes.ts";
export { KeySorter } from "./key-sorter.ts";
export { type PagedRun, pagedRunsBetween } from "./reader/plain-runs.ts";
export { openBatch } from "./reader/revision-batch.ts";
export { eventOf, keysOf } from "./reader/stored-revision.ts";
export { isFiltered } from "./range-query.ts";
export { decodeU32, encodeU32, writeNumber } from "./row-keys.ts";
