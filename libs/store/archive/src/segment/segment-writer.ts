// Writes a segment as a stream of chunks, holding one open block of each kind and the index. Log rows must come in the
// order of their revisions, and changes in the order of their keys and revisions.
import { assert, concatBytes, crc32c } from "@keelson/base";
import type { Compression } from "@keelson/ports";
import type { LogRow, SegmentLabel } from "../contract.ts";
import { blockRowsMax, keyBlockBytes, logBlockBytes, stepValueBytes } from "../limits.ts";
import type { Change } from "./change.ts";
import { encodeFooter, encodeIndex, type KeyBlock, type LogBlock, marker, type Part } from "./frame.ts";
import { KeyBlockBuilder, type StoredValue } from "./key-block.ts";
import { LogBlockBuilder } from "./log-block.ts";

/** A row whose keys need not be in memory together. */
export interface StreamedRow extends Omit<LogRow, "keys"> {
  readonly keys: Iterable<LogRow["keys"][number]> & { readonly length: number };
}

export class SegmentWriter {
  readonly #label: SegmentLabel;
  readonly #compression: Compression;
  readonly #log: LogBlock[] = [];
  readonly #keys: KeyBlock[] = [];
  #rows = new LogBlockBuilder();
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

  /** Yields a chunk whenever one is due, also between the keys of a long row. */
  *addRow(row: StreamedRow): Generator<Uint8Array, void> {
    const rows = this.#rows;
    const after = Math.max(rows.last.revision, this.#log.at(-1)?.lastRevision ?? this.#label.after);
    const { revision } = row;
    assert(revision > after && revision <= this.#label.last, "revisions ascend within the range", { revision, after });
    rows.beginRow(row, row.keys.length);
    let keys = 0;
    for (const key of row.keys) {
      rows.addKey(key);
      if (++keys % blockRowsMax === 0) yield this.take();
    }
    assert(keys === row.keys.length, "a row has as many keys as it states", { revision, keys });
    if (rows.rows >= blockRowsMax || rows.bytes >= logBlockBytes) this.#closeLogBlock();
    if (this.isDue) yield this.take();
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
    const { rows, firstTimeMs, last } = this.#rows;
    if (rows === 0) return;
    const part = this.#compress(this.#rows.finish());
    this.#log.push({ rows, lastRevision: last.revision, firstTimeMs, lastTimeMs: last.timeMs, part });
    this.#rows = new LogBlockBuilder();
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
