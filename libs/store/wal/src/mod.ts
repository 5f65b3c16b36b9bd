// The write-ahead log's format and recovery rules. File I/O is in libs/store/replication.
export type { DamageReport } from "./damage.ts";
export { describeDamage, isLoss } from "./damage.ts";
export { sectorBytes, walBatchBytesMax, walBatchRecordsMax, walSegmentBytes } from "./limits.ts";
export type { RawRecord } from "./record.ts";
export { batchBytes, encodeBatch } from "./record.ts";
export type { LogOwner, RecoveredLog, WalTail } from "./recover.ts";
export { LogRecovery } from "./recover.ts";
export { LogSalvage, type SalvagedLog } from "./salvage.ts";
export { segmentOwner, soundPrefix } from "./scan.ts";
export { parseSegmentName, segmentName } from "./segment-name.ts";
export type { EntryRecord, MarkRecord, WalRecord } from "./wal-record.ts";
export { toRaw } from "./wal-record.ts";
