// Writes a segment as a stream of chunks, holding one open block of each kind and the index. Log rows must come in the
// order of their revisions, and changes in the order of their keys and revisions.
import { assert, concatBytes, crc32c } from "@keelson/base";
import type { Compression } from "@keelson/ports";
import type { LogRow, SegmentLabel } from "../contract.ts";
import { blockRowsMax, keyBlockBytes, logBlockBytes, stepValueBytes } from "../limits.ts";
import type { Change } from "./change.ts";
import { encodeFooter, encodeIndex, type KeyBlock, type LogBlock, marker, type Part } from "./frame.ts";
import { KeyBlockBuilder, type StoredValue } from "./key-block.ts";
import { encodeLogBlock } from "./log-block.ts";

export class SegmentWriter {
  readonly #label: SegmentLabel;
  readonly #compression: Compression;
  readonly #log: LogBlock[] = [];
  readonly #keys: KeyBlock[] = [];
  #rows: LogRow[] = [];
  #rowBytes = 0;
  #changes = new KeyBlockBuilder();
  #pending = [marker];
  #offset = marker.length;
  #comparedBytes = 0;

  constructor(label: SegmentLabel, compression: Compression) {
    assert(label.after < label.last, "a segment covers a revision", { after: label.after, last: label.last });
    this.#label = label;
    this.#compression = compression;
  }

  /** True when the caller should `take` a chunk and let other work run. */
  get isDue(): boolean {
    return this.#pending.length > 0 || this.#comparedBytes >= stepValueBytes;
  }

  /** The bytes that were completed since the last call. There may be none. */
  take(): Uint8Array {
    const chunk = concatBytes(this.#pending);
    this.#pending = [];
    this.#comparedBytes = 0;
    return chunk;
  }

  addRow(row: LogRow): void {
    const after = this.#rows.at(-1)?.revision ?? this.#log.at(-1)?.lastRevision ?? this.#label.after;
    const { revision } = row;
    assert(revision > after && revision <= this.#label.last, "revisions ascend within the range", { revision, after });
    this.#rows.push(row);
    this.#rowBytes += row.keys.reduce((bytes, { key }) => bytes + key.length, row.cause.length);
    if (this.#rows.length >= blockRowsMax || this.#rowBytes >= logBlockBytes) this.#closeLogBlock();
  }

  /** Adds a block of one row, which the caller has encoded. */
  addEncodedRow({ revision, timeMs }: Pick<LogRow, "revision" | "timeMs">, plain: Uint8Array): void {
    this.#closeLogBlock();
    const part = this.#compress(plain);
    this.#log.push({ rows: 1, lastRevision: revision, firstTimeMs: timeMs, lastTimeMs: timeMs, part });
  }

  /** `stored` is the new value as another segment holds it for this change, and saves computing its difference. */
  addChange(change: Change, stored?: StoredValue): void {
    const isChained = this.#changes.continuesChain(change);
    if (!isChained && (this.#changes.rows >= blockRowsMax || this.#changes.bytes >= keyBlockBytes))
      this.#closeKeyBlock();
    this.#changes.add(change, isChained, stored);
    this.#comparedBytes += change.after?.value.length ?? 0;
  }

  /** Adds a block of another segment without decompressing it. */
  copyLogBlock(block: LogBlock, bytes: Uint8Array): void {
    this.#closeLogBlock();
    this.#log.push({ ...block, part: this.#append(block.part, bytes) });
  }

  copyKeyBlock(block: KeyBlock, heads: Uint8Array, values: Uint8Array): void {
    this.#closeKeyBlock();
    this.#keys.push({ ...block, heads: this.#append(block.heads, heads), values: this.#append(block.values, values) });
  }

  /** The last chunk. With `last`, the segment covers less than its label says. */
  finish(last = this.#label.last): Uint8Array {
    this.#closeLogBlock();
    this.#closeKeyBlock();
    const log = this.#log;
    const index = this.#compress(encodeIndex({ log, keys: this.#keys }));
    const { clusterId, after, isThinned = false } = this.#label;
    const revisions = log.reduce((sum, { rows }) => sum + rows, 0);
    const times = { firstTimeMs: log[0]?.firstTimeMs ?? 0, lastTimeMs: log.at(-1)?.lastTimeMs ?? 0 };
    this.#pending.push(encodeFooter({ summary: { clusterId, after, last, isThinned, revisions, ...times }, index }));
    return this.take();
  }

  #closeLogBlock(): void {
    const rows = this.#rows;
    const [first, last] = [rows[0], rows.at(-1)];
    if (first === undefined || last === undefined) return;
    const part = this.#compress(encodeLogBlock(rows));
    const times = { firstTimeMs: first.timeMs, lastTimeMs: last.timeMs };
    this.#log.push({ rows: rows.length, lastRevision: last.revision, ...times, part });
    this.#rows = [];
    this.#rowBytes = 0;
  }

  #closeKeyBlock(): void {
    if (this.#changes.rows === 0) return;
    const { heads, values, facts } = this.#changes.finish();
    this.#keys.push({ ...facts, heads: this.#compress(heads), values: this.#compress(values) });
    this.#changes = new KeyBlockBuilder();
  }

  #compress(plain: Uint8Array): Part {
    const bytes = this.#compression.compress(plain);
    return this.#append({ plainLength: plain.length, checksum: crc32c(bytes) }, bytes);
  }

  #append({ plainLength, checksum }: Pick<Part, "plainLength" | "checksum">, bytes: Uint8Array): Part {
    const part = { offset: this.#offset, length: bytes.length, plainLength, checksum };
    this.#pending.push(bytes);
    this.#offset += bytes.length;
    return part;
  }
}
