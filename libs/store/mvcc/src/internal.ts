// Names that only Keelson's own packages use. No release promises them.
export { GrowingBytes } from "./growing-bytes.ts";
export { listedFileBytes } from "./log/entry-log.ts";
export { FileCopy } from "./log/file-copy.ts";
export { valueSpan } from "./key-value-bytes.ts";
