// Reads the objects and logs in the text of a dump, for `keelson why --from`.
export { documentsIn, splitLogs } from "./documents.ts";
export { logAt, logKey, stampedLines } from "./logs.ts";
export { DumpObjects } from "./objects.ts";
export { dumpObjectsMax } from "./limits.ts";
