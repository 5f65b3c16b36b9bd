// Merges adjacent segments into one. A key that changed in several of them then has its whole value stored once.
import { must } from "@keelson/base";
import type { Compression } from "@keelson/ports";
import { blockRowsMax, logBlockBytes } from "../limits.ts";
import { compareKeys } from "./change.ts";
import type { BlockValues, ChangeHead } from "./key-block.ts";
import type { SegmentFile } from "./segment-file.ts";
import { SegmentWriter } from "./segment-writer.ts";

/** The chunks of the merged segment, in steps of about a millisecond. `sources` follow each other without a gap. */
export async function* mergedChunks(
  sources: readonly SegmentFile[],
  compression: Compression,
): AsyncGenerator<Uint8Array> {
  const { clusterId, after } = must(sources[0], "a merge has sources").summary;
  const { last } = must(sources.at(-1), "a merge has sources").summary;
  const isThinned = sources.some(({ summary }) => summary.isThinned);
  const writer = new SegmentWriter({ clusterId, after, last, isThinned }, compression);
  for (const source of sources) {
    for (const block of (await source.index()).log) {
      const isWellFilled = 2 * block.rows >= blockRowsMax || 2 * block.part.plainLength >= logBlockBytes;
      if (isWellFilled) writer.copyLogBlock(block, await source.stored(block.part));
      else for (const row of await source.rows(block)) yield* writer.addRow(row);
      if (writer.isDue) yield writer.take();
    }
  }
  const cursors = sources.map((source) => new ChangeCursor(source));
  for (const cursor of cursors) await cursor.loadBlock();
  for (let key = lowestKey(cursors); key !== undefined; key = lowestKey(cursors)) {
    for (const cursor of cursors) {
      while (cursor.key !== undefined && compareKeys(cursor.key, key) === 0) {
        key = cursor.key; // the next comparison is then one of identity
        cursor.moveTo(writer);
        if (cursor.key === undefined) await cursor.loadBlock();
        if (writer.isDue) yield writer.take();
      }
    }
  }
  yield writer.finish();
}

function lowestKey(cursors: readonly ChangeCursor[]): Uint8Array | undefined {
  let lowest: Uint8Array | undefined;
  for (const { key } of cursors)
    if (key !== undefined && (lowest === undefined || compareKeys(key, lowest) < 0)) lowest = key;
  return lowest;
}

/** Goes through the changes of a segment, one block at a time. */
class ChangeCursor {
  readonly #source: SegmentFile;
  #nextBlock = 0;
  #heads: readonly ChangeHead[] = [];
  #values: BlockValues | undefined;
  #at = 0;

  constructor(source: SegmentFile) {
    this.#source = source;
  }

  /** The key of the next change; undefined at the end of a block. */
  get key(): Uint8Array | undefined {
    return this.#heads[this.#at]?.key;
  }

  moveTo(writer: SegmentWriter): void {
    const head = must(this.#heads[this.#at++], "the block has another change");
    const values = must(this.#values, "a block is loaded");
    const change = this.#source.checking(() => values.change(head));
    writer.addChange(change, head.after && values.stored(head.after));
  }

  async loadBlock(): Promise<void> {
    const block = (await this.#source.index()).keys[this.#nextBlock++];
    if (block === undefined) return;
    this.#heads = await this.#source.heads(block);
    this.#values = await this.#source.values(block);
    this.#at = 0;
  }
}
