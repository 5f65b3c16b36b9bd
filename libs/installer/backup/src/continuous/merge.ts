// Merges small segments into large ones of the next level. A shipper deletes its inputs only after it has verified the
// result, and inputs are always of a lower level than the result, so concurrent merges lose no revision.
import { setImmediate as yieldToEventLoop } from "node:timers/promises";
import type { ArchivedRevision } from "@keelson/archive";
import type { AppError } from "@keelson/base";
import { hashAt, hashesAgree } from "./chain.ts";
import type { SegmentProof } from "./headers.ts";
import { assertReplaces } from "./invariants.ts";
import { mergedBytesMax, partBytesMax } from "./limits.ts";
import { type ListedFile, type SegmentKind, withFile } from "./names.ts";
import { bytesOf, decodePart, encodePart, type Part } from "./parts.ts";
import { isGone, isUnusable, type ReadSegment, type Repository } from "./repository.ts";

export type MergeOptions = {
  readonly into: SegmentKind;
  readonly writer: string;
  /** The segment is left where it is. */
  readonly onUnusable: (segment: ListedFile, error: AppError) => void;
};

/**
 * `inputs` are of one timeline, in order. A hole between them stays one between the results, and segments of two
 * different pasts are never joined.
 */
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
      const segment = { ...(await repository.readSegment(input)), listed: input };
      if (merged !== undefined && !merged.goesOnWith(segment)) {
        await merged.write(repository, options);
        merged = undefined;
      }
      merged ??= new MergedSegment(segment);
      await merged.add(segment, repository.locate(input));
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
  /** The state hash before the first revision, and that of each since. */
  readonly #hashes: number[];
  readonly #madeAfterMs: Record<string, number> = {};
  readonly #metas: Record<string, string> = {};
  readonly #hasProof: boolean;
  #pending: ArchivedRevision[] = [];
  #pendingBytes = 0;
  #end: Pick<SegmentProof, "runIds"> & { meta: string; timeMs: number } = { runIds: [], meta: "", timeMs: 0 };
  last: number;
  /** Of the parts that are encoded. */
  bytes = 0;

  constructor(first: ReadSegment) {
    this.#first = first.listed;
    this.last = first.listed.first - 1;
    this.#hashes = [hashAt(first, this.last)];
    this.#hasProof = first.proof !== undefined;
  }

  /** A legacy segment must not gain a proof by being merged, nor take that of the others. */
  goesOnWith(segment: ReadSegment): boolean {
    const shared = Math.min(this.last, segment.listed.last);
    const ownHash = this.#hashes[shared - this.#first.first + 1] ?? 0;
    return this.#hasProof === (segment.proof !== undefined) && hashesAgree(ownHash, hashAt(segment, shared));
  }

  async add(segment: ReadSegment, name: string): Promise<void> {
    const { listed: input, parts, leases, meta, proof } = segment;
    Object.assign(this.#leases, leases);
    Object.assign(this.#metas, proof?.metas);
    for (const part of parts.filter(({ last }) => last > this.last)) {
      for (const revision of decodePart(part, input, name)) {
        if (revision.revision <= this.last) continue;
        this.#pending.push(revision);
        this.#pendingBytes += bytesOf(revision);
        this.last = revision.revision;
        this.#hashes.push(hashAt(segment, this.last));
        const madeAfterMs = proof?.madeAfterMs[this.last];
        if (madeAfterMs !== undefined) this.#madeAfterMs[this.last] = madeAfterMs;
        this.#end = { runIds: proof?.runIds ?? [], meta, timeMs: revision.timeMs };
      }
      await yieldToEventLoop();
      if (this.#pendingBytes >= partBytesMax) this.#encodePending();
    }
    this.#inputs.push(input);
  }

  async write(repository: Repository, { into, writer }: MergeOptions): Promise<void> {
    this.#encodePending();
    if (this.#parts.length === 0) return;
    const { runIds, meta, timeMs } = this.#end;
    const name = withFile({ ...this.#first, kind: into, last: this.last, timeMs, writer });
    assertReplaces(name, this.#inputs);
    await repository.putSegment(name, {
      stateHash: this.#hashes.at(-1) ?? 0,
      meta,
      leases: this.#leases,
      parts: this.#parts,
      proof: this.#hasProof
        ? { hashes: this.#hashes, runIds, madeAfterMs: this.#madeAfterMs, metas: this.#metas }
        : undefined,
    });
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
