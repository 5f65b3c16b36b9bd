// Reads the WAL of a running member back, a piece at a time. Otherwise its damage would show only at the next start, when
// the entries are no longer in memory, and other members may be damaged too.
import { AppError } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { segmentName, soundPrefix } from "@keelson/wal";
import { walScrubBytes } from "./limits.ts";

/** `endOffset` is where its durable records end. */
type Written = { readonly sequence: number; readonly endOffset: number };

export type WalDamage = { readonly path: string; readonly problem: string };

export class WalScrub {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segments: () => readonly Written[];
  #next = { sequence: 0, offset: 0 };

  constructor(disk: Disk, directory: string, segments: () => readonly Written[]) {
    this.#disk = disk;
    this.#directory = directory;
    this.#segments = segments;
  }

  /** Checks that every segment is there, and the next piece of one. Throws AppError `wal.damaged` if the directory is gone. */
  async step(): Promise<WalDamage | undefined> {
    if (!(await this.#disk.exists(this.#directory))) throw new AppError("wal.damaged", `${this.#directory} is missing`);
    const written = this.#segments()
      .filter(({ endOffset }) => endOffset > 0)
      .map((segment) => ({ ...segment }));
    const due = written.find(({ sequence }) => sequence >= this.#next.sequence) ?? written[0];
    for (const segment of written) {
      const path = `${this.#directory}/${segmentName(segment.sequence)}`;
      const problem = await this.#check(path, segment, segment === due);
      // A compaction may have removed it meanwhile.
      if (problem !== undefined && this.#segments().some(({ sequence }) => sequence === segment.sequence))
        return { path, problem };
    }
    return undefined;
  }

  async #check(path: string, { sequence, endOffset }: Written, isDue: boolean): Promise<string | undefined> {
    const file = await this.#disk.open(path, { readOnly: true }).catch((error: unknown) => {
      if (error instanceof AppError && error.code === "disk.not-found") return undefined;
      throw error;
    });
    if (file === undefined) return "it is missing";
    try {
      if ((await file.size()) < endOffset) return "it has been cut";
      if (!isDue) return undefined;
      const offset = this.#next.sequence === sequence ? this.#next.offset : 0;
      const place = { segment: sequence, offset };
      let piece = soundPrefix(await file.read(offset, Math.min(walScrubBytes, endOffset - offset)), place);
      if (piece.bytes === 0 && piece.nextBytes !== undefined)
        piece = soundPrefix(await file.read(offset, piece.nextBytes), place);
      const end = offset + piece.bytes;
      this.#next = end >= endOffset ? { sequence: sequence + 1, offset: 0 } : { sequence, offset: end };
      const isDamaged = end < endOffset && (piece.nextBytes === undefined || piece.bytes === 0);
      return isDamaged ? `the record at byte ${end} is invalid` : undefined;
    } finally {
      await file.close();
    }
  }
}
