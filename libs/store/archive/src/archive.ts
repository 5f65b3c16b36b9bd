// A directory of segments that do not overlap. A segment appears by the rename of a synced temporary file, and what it
// replaces is removed only after that, so a crash leaves at worst a temporary file or a covered segment, which `open`
// removes. Readers take the list of segments as it is, and are not disturbed by later changes.
import { AppError, messageOf } from "@keelson/base";
import type { Compression, Disk } from "@keelson/ports";
import type { RevisionRange } from "./contract.ts";
import { damagedName, type Horizon, horizonName, roleOf, segmentName, temporaryName } from "./file-names.ts";
import { writePieceBytes } from "./limits.ts";
import { ArchiveReader } from "./reader.ts";
import { BlockCache } from "./segment/block-cache.ts";
import { type Edit, editedChunks, trimming } from "./segment/edit.ts";
import { damaged, requireCluster } from "./segment/frame.ts";
import { mergedChunks } from "./segment/merge.ts";
import { SegmentFile } from "./segment/segment-file.ts";

export interface ArchiveOptions {
  readonly disk: Disk;
  readonly compression: Compression;
  readonly directory: string;
  readonly clusterId: bigint;
  /** Awaited between the steps of a write. It may throw to abandon the write. */
  readonly pause?: () => Promise<void>;
  /** Told once about each file that cannot be used. */
  readonly onFault?: (message: string) => void;
}

/** A file that cannot be used. */
export interface Fault {
  readonly range: RevisionRange;
  readonly message: string;
  /** A damaged file is emptied and marked. One that is foreign or cannot be opened is left alone. */
  readonly state: "damaged" | "marked" | "left";
}

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Its methods throw the disk's errors, and those of `decodeSegment`. */
export class Archive {
  readonly #options: ArchiveOptions;
  readonly #cache = new BlockCache();
  #segments: readonly SegmentFile[] = [];
  #faults: readonly Fault[] = [];
  /** Damaged segments whose files are still open. */
  #unusable: SegmentFile[] = [];
  #horizon: Horizon | undefined;
  #temporaries = 0;
  /** The last change of the directory's names. They happen one at a time. */
  #naming: Promise<unknown> = Promise.resolve();

  constructor(options: ArchiveOptions) {
    this.#options = options;
  }

  /** Oldest first. */
  get segments(): readonly SegmentFile[] {
    return this.#segments;
  }

  get faults(): readonly Fault[] {
    return this.#faults;
  }

  get horizon(): Horizon | undefined {
    return this.#horizon;
  }

  get bytes(): number {
    return this.#segments.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** The ranges within `range` that are neither in a segment nor dropped, oldest first. */
  holes({ after, last }: RevisionRange): RevisionRange[] {
    const holes: RevisionRange[] = [];
    let reached = Math.max(after, this.#horizon?.revision ?? 0);
    for (const { summary } of this.#segments) {
      if (reached < Math.min(summary.after, last)) holes.push({ after: reached, last: Math.min(summary.after, last) });
      reached = Math.max(reached, summary.last);
    }
    return reached < last ? [...holes, { after: reached, last }] : holes;
  }

  /** Reads the directory. What lies beyond `revisionMax` belongs to another history than the store's. */
  async open(revisionMax: number): Promise<void> {
    const { disk, directory } = this.#options;
    await this.close();
    await disk.makeDirectory(directory);
    const ranges: RevisionRange[] = [];
    for (const name of await disk.list(directory)) {
      const role = roleOf(name);
      if (role.kind === "temporary") await disk.remove(this.#path(name));
      if (role.kind === "segment") ranges.push(role.range);
      if (role.kind === "damaged")
        this.#addFault({ ...role, message: `segment ${segmentName(role.range)} was damaged`, state: "marked" });
      if (role.kind !== "horizon") continue;
      if (role.horizon.revision > revisionMax) await disk.remove(this.#path(name));
      else await this.#replaceHorizon(role.horizon);
    }
    for (const range of ranges.sort((a, b) => a.after - b.after || b.last - a.last)) {
      const isObsolete = range.last <= (this.#segments.at(-1)?.summary.last ?? this.#horizon?.revision ?? 0);
      if (isObsolete) await disk.remove(this.#path(segmentName(range)));
      else await this.#adopt(range, revisionMax);
    }
  }

  async close(): Promise<void> {
    const open = [...this.#segments, ...this.#unusable];
    [this.#segments, this.#unusable, this.#faults, this.#horizon] = [[], [], [], undefined];
    for (const segment of open) await segment.release();
  }

  /** Runs `use` on the segments that exist now. Their files stay open until it ends. */
  async read<T>(use: (reader: ArchiveReader) => Promise<T>): Promise<T> {
    const { reader, release } = this.hold();
    try {
      return await use(reader);
    } finally {
      await release();
    }
  }

  /** `read` for a caller whose use does not end with one promise. It may call `release` more than once. */
  hold(): { readonly reader: ArchiveReader; readonly release: () => Promise<void> } {
    const held = [...this.#segments];
    for (const segment of held) segment.retain();
    const release = async (): Promise<void> => void (await Promise.all(held.splice(0).map((one) => one.release())));
    return { reader: new ArchiveReader(this.#segments, this.#cache), release };
  }

  /** Adds a segment. False if other segments have come to cover some of its revisions. */
  add(chunks: Chunks): Promise<boolean> {
    return this.#write(chunks, { name: "being written", use: (written, path) => this.#install(written, path, []) });
  }

  /** Adds the revisions within `wanted` of a segment that was written elsewhere, after checking all of it. */
  import(
    chunks: Chunks,
    { name, wanted }: { readonly name: string; readonly wanted: RevisionRange },
  ): Promise<boolean> {
    const use = async (written: SegmentFile, path: string): Promise<boolean> => {
      await written.verify();
      const { after, last } = written.summary;
      const range = { after: Math.max(after, wanted.after), last: Math.min(last, wanted.last) };
      if (range.after >= range.last) return false;
      if (range.after === after && range.last === last) return this.#install(written, path, []);
      return this.add(editedChunks(written, await trimming(written, range), this.#options.compression));
    };
    return this.#write(chunks, { name, use });
  }

  /** Replaces adjacent segments with one. `pace` may slow down its steps. */
  merge(sources: readonly SegmentFile[], pace?: (steps: AsyncIterable<Uint8Array>) => Chunks): Promise<boolean> {
    const chunks = mergedChunks(sources, this.#options.compression);
    return this.#replace(sources, pace?.(chunks) ?? chunks);
  }

  edit(source: SegmentFile, edit: Edit): Promise<boolean> {
    return this.#replace([source], editedChunks(source, edit, this.#options.compression));
  }

  /** Drops the segments that end at or before the horizon, and remembers that their revisions are not wanted. */
  dropThrough(horizon: Horizon): Promise<void> {
    return this.#rename(async () => {
      const { disk, directory } = this.#options;
      // A full disk may have no room for the mark, so the segments go first. After a crash they could be fetched again.
      const dropped = this.#segments.filter(({ summary }) => summary.last <= horizon.revision);
      const marked = this.#horizon;
      this.#horizon = horizon;
      this.#segments = this.#segments.slice(dropped.length);
      await this.#discard(dropped);
      await (await disk.open(this.#path(horizonName(horizon)), { create: true })).close();
      await disk.syncDirectory(directory);
      if (marked !== undefined) await disk.remove(this.#path(horizonName(marked)));
    });
  }

  /**
   * Replaces each damaged file with an empty mark, because its values could not be erased any more. Removes the marks
   * of revisions that have been replaced or dropped.
   */
  settleFaults(): Promise<void> {
    return this.#rename(async () => {
      const { disk } = this.#options;
      for (const segment of this.#unusable.splice(0)) await segment.release();
      for (const fault of this.#faults.filter(({ state }) => state === "damaged")) {
        const name = segmentName(fault.range);
        if (!this.#segments.some((segment) => segment.name === name)) await disk.remove(this.#path(name));
        await (await disk.open(this.#path(damagedName(fault.range)), { create: true })).close();
        this.#faults = this.#faults.map((one) => (one === fault ? { ...fault, state: "marked" } : one));
      }
      for (const fault of this.#faults) {
        if (fault.state !== "marked" || this.holes(fault.range).length > 0) continue;
        await disk.remove(this.#path(damagedName(fault.range)));
        this.#faults = this.#faults.filter((one) => one !== fault);
      }
    });
  }

  /** Counts a segment whose file another program has removed as damaged. It could be read only until the next start. */
  checkPresence(): Promise<void> {
    return this.#rename(async () => {
      const { disk, directory } = this.#options;
      if (!(await disk.exists(directory))) await disk.makeDirectory(directory);
      const names = new Set(await disk.list(directory));
      for (const segment of this.#segments.filter(({ name }) => !names.has(name)))
        this.#giveUp(segment, damaged(segment.name, "its file was removed"));
    });
  }

  async #adopt(range: RevisionRange, revisionMax: number): Promise<void> {
    const name = segmentName(range);
    let segment: SegmentFile | undefined;
    try {
      segment = await this.#openFile(this.#path(name), name);
      requireCluster(name, segment.summary, this.#options.clusterId);
      if (segmentName(segment.summary) !== name) throw damaged(name, "it has other revisions than its name says");
      if (range.last > revisionMax) throw damaged(name, `the store has only reached revision ${revisionMax}`);
      if (this.#overlapping(range).length > 0) throw damaged(name, "it overlaps the segment before it");
      this.#segments = [...this.#segments, segment];
    } catch (error) {
      await segment?.release();
      if (!(error instanceof AppError)) throw error;
      const isDamaged = error.code === "archive.damaged" || error.code === "archive.truncated";
      const message = error.code.startsWith("archive.") ? error.message : `segment ${name}: ${error.message}`;
      this.#addFault({ range, message, state: isDamaged ? "damaged" : "left" });
    }
  }

  #openFile(path: string, name: string): Promise<SegmentFile> {
    const onDamage = (segment: SegmentFile, error: AppError): void => this.#giveUp(segment, error);
    return SegmentFile.open(path, { ...this.#options, name, onDamage });
  }

  #giveUp(segment: SegmentFile, error: AppError): void {
    if (!this.#segments.includes(segment)) return;
    this.#segments = this.#segments.filter((one) => one !== segment);
    this.#unusable.push(segment);
    this.#addFault({ range: segment.summary, message: messageOf(error), state: "damaged" });
  }

  #addFault(fault: Fault): void {
    this.#faults = [...this.#faults, fault];
    this.#options.onFault?.(fault.message);
  }

  #replace(sources: readonly SegmentFile[], chunks: Chunks): Promise<boolean> {
    const use = (written: SegmentFile, path: string): Promise<boolean> => this.#install(written, path, sources);
    return this.read(() => this.#write(chunks, { name: "being written", use }));
  }

  /** Writes a temporary file and gives it to `use`. It is removed afterwards, unless `use` has renamed it. */
  async #write(
    chunks: Chunks,
    { name, use }: { readonly name: string; readonly use: (written: SegmentFile, path: string) => Promise<boolean> },
  ): Promise<boolean> {
    const path = this.#path(temporaryName(++this.#temporaries));
    let written: SegmentFile | undefined;
    try {
      await writeFile(path, chunks, this.#options);
      written = await this.#openFile(path, name);
      requireCluster(name, written.summary, this.#options.clusterId);
      return await use(written, path);
    } finally {
      await written?.release();
      await this.#options.disk.remove(path);
    }
  }

  #install({ summary }: SegmentFile, temporary: string, replaced: readonly SegmentFile[]): Promise<boolean> {
    return this.#rename(async () => {
      const { disk, directory } = this.#options;
      if (summary.after < (this.#horizon?.revision ?? 0)) return false;
      if (this.#overlapping(summary).some((segment) => !replaced.includes(segment))) return false;
      const name = segmentName(summary);
      await disk.rename(temporary, this.#path(name));
      let installed: SegmentFile;
      try {
        await disk.syncDirectory(directory);
        installed = await this.#openFile(this.#path(name), name);
      } catch (error) {
        // No erasure would reach a file that is not in the list.
        if (!replaced.some((segment) => segment.name === name)) await disk.remove(this.#path(name));
        throw error;
      }
      const obsolete = this.#overlapping(summary);
      const kept = this.#segments.filter((segment) => !obsolete.includes(segment));
      this.#segments = [...kept, installed].sort((a, b) => a.summary.after - b.summary.after);
      await this.#discard(obsolete, name);
      return true;
    });
  }

  /** Closes the segments and removes their files, except one whose name a new segment has taken. */
  async #discard(segments: readonly SegmentFile[], takenName?: string): Promise<void> {
    if (segments.length > 0) this.#cache.clear(); // it may hold values that have just been erased
    for (const segment of segments) await segment.release();
    for (const { name } of segments) if (name !== takenName) await this.#options.disk.remove(this.#path(name));
  }

  async #replaceHorizon(horizon: Horizon): Promise<void> {
    if (this.#horizon !== undefined) await this.#options.disk.remove(this.#path(horizonName(this.#horizon)));
    this.#horizon = horizon;
  }

  #overlapping({ after, last }: RevisionRange): SegmentFile[] {
    return this.#segments.filter(({ summary }) => summary.after < last && summary.last > after);
  }

  #rename<T>(change: () => Promise<T>): Promise<T> {
    const changed = this.#naming.then(change);
    this.#naming = changed.catch(() => undefined); // its caller gets the error
    return changed;
  }

  #path(name: string): string {
    return `${this.#options.directory}/${name}`;
  }
}

/** Writes and syncs a new file. */
export async function writeFile(path: string, chunks: Chunks, { disk, pause }: ArchiveOptions): Promise<void> {
  const file = await disk.open(path, { create: true });
  try {
    const buffer = new Uint8Array(writePieceBytes);
    let offset = 0;
    let used = 0;
    for await (const chunk of chunks) {
      for (let at = 0; at < chunk.length;) {
        const piece = chunk.subarray(at, at + buffer.length - used);
        buffer.set(piece, used);
        at += piece.length;
        used += piece.length;
        if (used < buffer.length) break;
        // Durably, so that the WAL's syncs never wait behind one sync of a whole segment.
        await file.writeDurably(buffer, offset);
        offset += used;
        used = 0;
      }
      await pause?.();
    }
    await file.write(buffer.subarray(0, used), offset);
    await file.datasync();
  } finally {
    await file.close();
  }
}
