// A log block: revisions in order with their times, causes and keys, and no values.
import { ByteReader, ByteWriter } from "@keelson/wire";
import type { LogRow } from "../contract.ts";

export function encodeLogBlock(rows: readonly LogRow[]): Uint8Array {
  const out = new ByteWriter();
  let before = { revision: 0, timeMs: 0 };
  for (const row of rows) {
    out.int64(row.revision - before.revision);
    out.int64(row.timeMs - before.timeMs);
    out.bytes(row.cause);
    out.uint32(row.keys.length);
    for (const { key, version } of row.keys) {
      out.bytes(key);
      out.int64(version);
    }
    before = row;
  }
  return out.finish();
}

/** Causes and keys are views of `bytes`. Throws WireError. */
export function decodeLogBlock(bytes: Uint8Array): LogRow[] {
  const reader = new ByteReader(bytes);
  const rows: LogRow[] = [];
  for (let revision = 0, timeMs = 0; !reader.done;) {
    revision += reader.int64();
    timeMs += reader.int64();
    const cause = reader.bytes();
    const keys: LogRow["keys"][number][] = [];
    for (let left = reader.uint32(); left > 0; left--) keys.push({ key: reader.bytes(), version: reader.int64() });
    rows.push({ revision, timeMs, cause, keys });
  }
  return rows;
}
