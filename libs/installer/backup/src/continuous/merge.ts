// Merges small segments into large ones of the next level. A shipper deletes its inputs only after it has verified the
// result, and inputs are always of a lower level than the result, so concurrent merges lose no revision.
import { setImmediate as yieldToEventLoop } from "node:timers/promises";
import type { ArchivedRevision } from "@keelson/archive";
import type { AppError } from "@keelson/base";
import { mergedBytesMax, partBytesMax } from "./limits.ts";
import { type ListedFile, type SegmentKind, withFile } from "./names.ts";
import { bytesOf, decodePart, encodePart, type Part } from "./parts.ts";
import { isGone, isUnusable, type Repository, type Segment } from "./repository.ts";

export type MergeOptions = {
  readonly into: SegmentKind;
  readonly writer: string;
  /** The segment is left where it is. */
  readonly onUnusable: (segment: ListedFile, error: AppError) => void;
};

/** `inputs` are of one timeline, in order. A hole between them stays one between the results. */
export async function mergeSegments(
  repository: Repository,
  inputs: readonly ListedFile[],
  options: MergeOptions,
): Promise<void> {
  let merged: MergedSegment | undefined;
  for (const input of inputs) {
    if (merged !== undefined && (input.first > merged.last + 1 || merged.bytes >= mergedBytesMax)) {
      await merged.write(repository, options);
      merged = undefined;
    }
    try {
      const segment = await repository.readSegment(input);
      merged ??= new MergedSegment(input);
      await merged.add(input, segment, repository.locate(input));
    } catch (error) {
      if (isUnusable(error)) options.onUnusable(input, error);
      else if (!isGone(error)) {
        // Otherwise a backlog at an unreliable location would only grow.
        await merged?.write(repository, options);
        throw error;
      }
    }
  }
  await merged?.write(repository, options);
}

class MergedSegment {
  readonly #first: ListedFile;
  readonly #inputs: ListedFile[] = [];
  readonly #parts: Part[] = [];
  readonly #leases: Record<string, number> = {};
  #pending: ArchivedRevision[] = [];
  #pendingBytes = 0;
  #end = { stateHash: 0, meta: "", timeMs: 0 };
  last: number;
  /** Of the parts that are encoded. */
  bytes = 0;

  constructor(first: ListedFile) {
    this.#first = first;
    this.last = first.first - 1;
  }

  async add(input: ListedFile, { parts, leases, stateHash, meta }: Segment, name: string): Promise<void> {
    Object.assign(this.#leases, leases);
    for (const part of parts.filter(({ last }) => last > this.last)) {
      for (const revision of decodePart(part, input, name)) {
        if (revision.revision <= this.last) continue;
        this.#pending.push(revision);
        this.#pendingBytes += bytesOf(revision);
        this.last = revision.revision;
        this.#end = { stateHash: this.last === input.last ? stateHash : 0, meta, timeMs: revision.timeMs };
      }
      await yieldToEventLoop();
      if (this.#pendingBytes >= partBytesMax) this.#encodePending();
    }
    this.#inputs.push(input);
  }

  async write(repository: Repository, { into, writer }: MergeOptions): Promise<void> {
    this.#encodePending();
    if (this.#parts.length === 0) return;
    const { stateHash, meta, timeMs } = this.#end;
    const name = withFile({ ...this.#first, kind: into, last: this.last, timeMs, writer });
    await repository.putSegment(name, { stateHash, meta, leases: this.#leases, parts: this.#parts });
    for (const part of (await repository.readSegment(name)).parts) {
      decodePart(part, name, repository.locate(name));
      await yieldToEventLoop();
    }
    await repository.remove(this.#inputs);
  }

  #encodePending(): void {
    if (this.#pending.length === 0) return;
    const part = encodePart(this.#pending, this.#first);
    this.#parts.push(part);
    this.bytes += part.contents.length;
    this.#pending = [];
    this.#pendingBytes = 0;
  }
}
