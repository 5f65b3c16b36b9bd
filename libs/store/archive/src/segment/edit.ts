// Writes a copy of a segment in which some changes are replaced or left out. Blocks that the edit does not touch are
// copied without being decompressed, so erasing one key costs little more than copying the file.
import type { Compression } from "@keelson/ports";
import type { RevisionRange, SegmentLabel } from "../contract.ts";
import type { Change } from "./change.ts";
import type { KeyBlock } from "./frame.ts";
import type { SegmentFile } from "./segment-file.ts";
import { SegmentWriter } from "./segment-writer.ts";

export interface Edit {
  readonly label: SegmentLabel;
  /** The blocks whose changes go through `apply`. */
  readonly blocks: ReadonlySet<KeyBlock>;
  /**
   * The change to write in its place. Undefined leaves out its revision, so it must be said of all changes of that
   * revision or of none. `next` follows it in key order, and is undefined where an untouched block or the end follows.
   */
  apply(change: Change, next: Change | undefined): Change | undefined;
}

/** The chunks of the edited segment, in steps of about a millisecond. */
export async function* editedChunks(
  source: SegmentFile,
  edit: Edit,
  compression: Compression,
): AsyncGenerator<Uint8Array> {
  const { log, keys } = await source.index();
  const writer = new SegmentWriter(edit.label, compression);
  const omitted = new RevisionSet(source.summary);
  let waiting: Change | undefined;
  const advance = (next: Change | undefined): void => {
    const edited = waiting && edit.apply(waiting, next);
    if (edited !== undefined) writer.addChange(edited);
    else if (waiting !== undefined) omitted.add(waiting.revision);
    waiting = next;
  };
  for (const block of keys) {
    if (edit.blocks.has(block)) {
      const values = await source.values(block);
      for (const head of await source.heads(block)) {
        advance(source.checking(() => values.change(head)));
        if (writer.isDue) yield writer.take();
      }
    } else {
      advance(undefined);
      writer.copyKeyBlock(block, await source.stored(block.heads), await source.stored(block.values));
    }
    yield writer.take();
  }
  advance(undefined);
  for (const block of log) {
    // A row that is alone in its block can have a million keys, so it is not decoded only to be kept.
    const isKept = omitted.isEmpty || (block.rows === 1 && !omitted.has(block.lastRevision));
    if (isKept) writer.copyLogBlock(block, await source.stored(block.part));
    else for (const row of await source.rows(block)) if (!omitted.has(row.revision)) yield* writer.addRow(row);
    yield writer.take();
  }
  yield writer.finish();
}

/** The edit that keeps only the revisions in `range`. */
export async function trimming(source: SegmentFile, { after, last }: RevisionRange): Promise<Edit> {
  return {
    label: { ...source.summary, after, last },
    blocks: new Set((await source.index()).keys),
    apply: (change) => (change.revision > after && change.revision <= last ? change : undefined),
  };
}

/** One bit for each revision of a range, allocated with the first one that is added. */
class RevisionSet {
  readonly #range: RevisionRange;
  #bits: Uint8Array | undefined;

  constructor(range: RevisionRange) {
    this.#range = range;
  }

  get isEmpty(): boolean {
    return this.#bits === undefined;
  }

  add(revision: number): void {
    const { after, last } = this.#range;
    this.#bits ??= new Uint8Array(Math.floor((last - after) / 8) + 1);
    const at = Math.floor((revision - after) / 8);
    this.#bits[at] = (this.#bits[at] ?? 0) | (1 << ((revision - after) % 8));
  }

  has(revision: number): boolean {
    const offset = revision - this.#range.after;
    return ((this.#bits?.[Math.floor(offset / 8)] ?? 0) & (1 << (offset % 8))) !== 0;
  }
}
