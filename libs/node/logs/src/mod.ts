// The formats and queries of cluster logs.
export type { ChunkHeader, Line, Run, SentChunk } from "./chunk.ts";
export {
  areValidLines,
  countLines,
  encodeChunk,
  firstTime,
  formatLines,
  lastTime,
  parseLines,
  runKey,
} from "./chunk.ts";
export { compileGrep } from "./grep.ts";
export { tailLinesMax } from "./limits.ts";
export { LineReader } from "./line-reader.ts";
export { MemoryLogStore } from "./memory-store.ts";
export type { Entry, LineFilter } from "./merge.ts";
export { otlpRequest } from "./otlp.ts";
export { answers, LogQuery, type Selection } from "./query.ts";
export { RateLimit } from "./rate-limit.ts";
export { type Owners, subjectOf } from "./subjects.ts";
export { logTimeOf, toLogTime } from "./time.ts";
export { type ErasedLogs, eraseLogs, findLogs } from "./erase.ts";
