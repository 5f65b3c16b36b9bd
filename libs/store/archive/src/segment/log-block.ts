// A log block: revisions in order with their times, causes and keys, and no values.
import { ByteReader, ByteWriter } from "@keelson/wire";
import type { LogRow } from "../contract.ts";

/** Encodes the rows of one block. A row's keys follow its head one by one, because it can have a million. */
export class LogBlockBuilder {
  rows = 0;
  /** The size of the causes and keys. */
  bytes = 0;
  firstTimeMs = 0;
  last: Pick<LogRow, "revision" | "timeMs"> = { revision: 0, timeMs: 0 };
  readonly #out = new ByteWriter();

  /** A row's revision and time are stored as differences to the row before it. */
  beginRow({ revision, timeMs, cause }: Omit<LogRow, "keys">, keyCount: number): void {
    this.#out.int64(revision - this.last.revision);
    this.#out.int64(timeMs - this.last.timeMs);
    this.#out.bytes(cause);
    this.#out.uint32(keyCount);
    if (this.rows++ === 0) this.firstTimeMs = timeMs;
    this.last = { revision, timeMs };
    this.bytes += cause.length;
  }

  addKey({ key, version }: LogRow["keys"][number]): void {
    this.#out.bytes(key);
    this.#out.int64(version);
    this.bytes += key.length;
  }

  finish(): Uint8Array {
    return this.#out.finish();
  }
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

/** A row whose keys are decoded on demand, because it can have a million. */
export interface OpenedRow extends Omit<LogRow, "keys"> {
  readonly keyCount: number;
  /** The encoded keys, and whatever follows them in the block. */
  readonly encodedKeys: Uint8Array;
}

/** A row that fills its block is the last of its `rows`, and its keys are not read here. Throws WireError. */
export function openLogBlock(bytes: Uint8Array, rows: number): OpenedRow[] {
  const reader = new ByteReader(bytes);
  const opened: OpenedRow[] = [];
  for (let revision = 0, timeMs = 0; opened.length < rows;) {
    skipKeys(reader, opened.at(-1)?.keyCount ?? 0);
    revision += reader.int64();
    timeMs += reader.int64();
    const cause = reader.bytes();
    const keyCount = reader.uint32();
    opened.push({ revision, timeMs, cause, keyCount, encodedKeys: bytes.subarray(reader.offset) });
  }
  return opened;
}

/** The keys from the position `first` on. Throws WireError. */
export function* keysOf({ encodedKeys, keyCount }: OpenedRow, first: number): Generator<LogRow["keys"][number], void> {
  const reader = new ByteReader(encodedKeys);
  skipKeys(reader, Math.min(first, keyCount));
  for (let left = keyCount - first; left > 0; left--) yield { key: reader.bytes(), version: reader.int64() };
}

const wireTypes = { varint: 0, bytes: 2 } as const;

function skipKeys(reader: ByteReader, count: number): void {
  for (let left = count; left > 0; left--) {
    reader.skip(wireTypes.bytes);
    reader.skip(wireTypes.varint);
  }
}
