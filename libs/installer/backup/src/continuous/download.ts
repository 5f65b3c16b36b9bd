// Downloads a base and the segments around it, and proves that they are of one past: each file must have the state hash of
// the one before it, and no other shipper's file may contradict them.
import { open } from "node:fs/promises";
import { AppError } from "@keelson/base";
import { hashAt, hashesAgree } from "./chain.ts";
import type { Meta } from "./headers.ts";
import type { ListedFile } from "./names.ts";
import type { ReadSegment } from "./repository.ts";
import type { Spool } from "./spool.ts";
import { cannotRestore, type TimelineReader, withoutRemedy } from "./timeline-reader.ts";
import { filesOf, lastOfEachWriter, lastRevisionOf, reachFrom, segmentsWith } from "./timelines.ts";

/** The header is undefined for a legacy base. */
export type ReadBase = { readonly listed: ListedFile; readonly header: Meta | undefined };

/** A file, and the state hash that it has at some revision. */
type Link = { readonly listed: ListedFile; readonly revision: number; readonly stateHash: number };

export class Download {
  readonly spool: Spool;
  readonly leases: Record<string, number> = {};
  readonly warnings: string[] = [];
  /** The meta files that the segments after the base name, each with its `contentId` if they state it. */
  readonly namedMetas = new Map<string, string | undefined>();
  /** False once the base or a segment after it is a legacy file. */
  isProved = true;
  readonly #reader: TimelineReader;
  /** The timeline's, for messages. */
  readonly #label: string;

  constructor(reader: TimelineReader, spool: Spool, label: string) {
    this.#reader = reader;
    this.spool = spool;
    this.#label = label;
  }

  /** The newest usable base at or before `revision`. */
  async base(revision: number, path: string): Promise<ReadBase> {
    const reader = this.#reader;
    const end = lastRevisionOf(filesOf(reader.timeline));
    if (revision > end) throw cannotRestore(reader, `the backup ends at revision ${end}`, revision);
    for (;;) {
      const listed = reader.timeline.bases.findLast(({ last }) => last <= revision);
      if (listed === undefined)
        throw cannotRestore(reader, `there is no usable base snapshot at or before revision ${revision}`, revision);
      const output = await open(path, "w", 0o600);
      try {
        const save = (bytes: Uint8Array): Promise<void> => output.writeFile(bytes);
        const read = async (): Promise<ReadBase> => ({
          listed,
          header: await reader.repository.readBase(listed, save),
        });
        const base = await reader.attempt(listed, read);
        if (base !== undefined) return base;
      } finally {
        await output.close();
      }
    }
  }

  /** Spools the revisions after the base, up to `last`. Throws AppError `backup.*`. */
  async changes(base: ReadBase, last: number): Promise<void> {
    const reader = this.#reader;
    await this.#requireNoFork(last);
    this.isProved = base.header !== undefined;
    const { reached, rival } = await this.#follow(linkOf(base), last, ({ leases, meta, proof }) => {
      Object.assign(this.leases, leases);
      this.isProved &&= proof !== undefined;
      if (!this.namedMetas.has(meta)) this.namedMetas.set(meta, undefined);
      for (const [file, contentId] of Object.entries(proof?.metas ?? {})) this.namedMetas.set(file, contentId);
    });
    if (rival !== undefined) throw this.#forkError(reached.listed, rival);
    if (reached.revision >= last) return;
    const end = lastRevisionOf(filesOf(reader.timeline));
    const { text } = await reader.describeHole(reached.revision, reader.endOfHole(reached.revision, end));
    throw cannotRestore(reader, `cannot restore revision ${last}: ${text}`, last);
  }

  /** Resolves with the revision after which the history is unbroken. A break in it does not stop a restore. */
  async history(base: ReadBase): Promise<number> {
    const reader = this.#reader;
    const baseRevision = base.listed.last;
    let start = Math.min(baseRevision, (reader.timeline.segments[0]?.first ?? Infinity) - 1);
    while (start < baseRevision) {
      let revision = reachFrom(start, reader.timeline.segments);
      if (revision >= baseRevision) {
        const { reached, rival } = await this.#follow({ ...linkOf(base), revision: start, stateHash: 0 }, baseRevision);
        revision = reached.revision;
        const isOtherPast = revision === baseRevision && !hashesAgree(reached.stateHash, linkOf(base).stateHash);
        if (rival !== undefined || isOtherPast) {
          const name = reader.repository.locate(rival ?? reached.listed);
          this.warnings.push(`the restored history begins after revision ${baseRevision}: ${name} is of another past`);
          return baseRevision;
        }
        if (revision >= baseRevision) break;
      }
      start = reader.endOfHole(revision, baseRevision);
      const { text } = await reader.describeHole(revision, start);
      this.warnings.push(`the restored history begins after revision ${start}, since ${text}`);
    }
    return start;
  }

  /** Spools the revisions after `from`, up to `last`, the first hole, or a `rival` segment that is of another past. */
  async #follow(
    from: Link,
    last: number,
    onSegment?: (segment: ReadSegment) => void,
  ): Promise<{ readonly reached: Link; readonly rival?: ListedFile }> {
    let reached = from;
    while (reached.revision < last) {
      const segment = await this.#reader.segmentWith(reached.revision + 1);
      if (segment === undefined) break;
      const { listed } = segment;
      if (!hashesAgree(reached.stateHash, hashAt(segment, reached.revision))) return { reached, rival: listed };
      for (const part of segment.parts)
        if (part.last > reached.revision && part.first <= last)
          await this.spool.add(part, listed, this.#reader.repository.locate(listed));
      onSegment?.(segment);
      const revision = Math.min(listed.last, last);
      reached = { listed, revision, stateHash: hashAt(segment, revision) };
    }
    return { reached };
  }

  /**
   * A copy of a store's disk continues the store's timeline until one of the two shippers notices. Each side's chain is
   * whole then, so the sides must be compared. As hashes are rolling, each shipper's last segment speaks for all its others.
   */
  async #requireNoFork(last: number): Promise<void> {
    const reader = this.#reader;
    for (const listed of lastOfEachWriter(reader.timeline.segments.filter(({ first }) => first <= last))) {
      const revision = Math.min(listed.last, last);
      const others = segmentsWith(revision, reader.timeline.segments).filter(({ writer }) => writer !== listed.writer);
      if (others.length > 0) await this.#requireSamePast(listed, others, revision);
    }
  }

  /** All hold `revision`. If `listed` is damaged, a later segment of its shipper is compared in its place. */
  async #requireSamePast(listed: ListedFile, others: readonly ListedFile[], revision: number): Promise<void> {
    const reader = this.#reader;
    const segmentsFrom = ({ writer }: ListedFile, from: number): readonly ListedFile[] =>
      reader.timeline.segments.filter((file) => file.writer === writer && file.last >= from);
    const own =
      (await this.#readFirstUsable([listed])) ?? (await this.#readFirstUsable(segmentsFrom(listed, revision)));
    const compared = Math.max(revision, (own?.listed.first ?? 0) - 1);
    const damage = reader.problems.get(listed.file);
    for (const other of others) {
      const theirs = await this.#readFirstUsable(segmentsWith(compared, segmentsFrom(other, compared)));
      if (own !== undefined && theirs !== undefined) {
        if (!hashesAgree(hashAt(own, compared), hashAt(theirs, compared)))
          throw this.#forkError(own.listed, theirs.listed);
      } else if (damage !== undefined && !reader.problems.has(other.file))
        throw this.#possibleForkError(listed, damage, other);
    }
  }

  async #readFirstUsable(files: readonly ListedFile[]): Promise<ReadSegment | undefined> {
    const reader = this.#reader;
    for (const listed of files) {
      const segment = await reader.attempt(listed, (file) => reader.repository.readSegment(file));
      if (segment !== undefined) return { ...segment, listed };
    }
    return undefined;
  }

  #forkError(a: ListedFile, b: ListedFile): AppError {
    const { repository } = this.#reader;
    const text = `${repository.locate(a)} and ${repository.locate(b)} are of different pasts of the store, as when a copy of its disk was started`;
    const sides = new Set([a, b].map((file) => this.#describeSide(file)));
    return new AppError("backup.ambiguous", `${text}; choose ${[...sides].join(" or ")}`);
  }

  /** The damaged segment may have been the only evidence of a fork, so the other one is not taken for its duplicate. */
  #possibleForkError(damaged: ListedFile, damage: AppError, other: ListedFile): AppError {
    const text = `${withoutRemedy(damage)}; another shipper's ${this.#reader.repository.locate(other)} may be of a different past of the store`;
    const advice = `choose --to ${damaged.first - 1} or ${this.#describeSide(other)}, or remove the damaged file if no copy of the store's disk was started`;
    return new AppError("backup.ambiguous", `${text}; ${advice}`);
  }

  /** The `--timeline` that selects the shipper of a file. */
  #describeSide({ writer }: ListedFile): string {
    const { segments } = this.#reader.timeline;
    const end = lastRevisionOf(segments.filter((file) => file.writer.slice(1) === writer.slice(1)));
    return `--timeline ${this.#label}/${writer.slice(1)} (up to revision ${end})`;
  }
}

function linkOf({ listed, header }: ReadBase): Link {
  return { listed, revision: listed.last, stateHash: header?.stateHash ?? 0 };
}
