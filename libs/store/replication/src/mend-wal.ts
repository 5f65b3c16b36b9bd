// Turns a damaged WAL into a sound one (`LogSalvage` in @keelson/wal has the rules), once the missing entries are fetched.
import { concatBytes, must } from "@keelson/base";
import type { Disk } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";
import {
  encodeBatch,
  type LogOwner,
  LogSalvage,
  parseSegmentName,
  type SalvagedLog,
  segmentName,
  toRaw,
  type WalRecord,
} from "@keelson/wal";
import type { LoggedEntry } from "./entry-kinds.ts";
import { mendBatchRecords } from "./limits.ts";
import { readFile } from "./wal-files.ts";

export type WalPlace = { readonly disk: Disk; readonly directory: string; readonly owner: LogOwner };

/** The entry at `index` of any log that has the anchor. */
export type WantedEntry = { readonly index: number; readonly anchorIndex: number; readonly anchorTerm: number };

export class DamagedWal {
  readonly #place: WalPlace;
  readonly #log: SalvagedLog;
  readonly #entries: SalvagedLog["entries"][number][];

  /** Writes nothing. Undefined if the damage may hide a vote or the end of the log. */
  static async read(place: WalPlace): Promise<DamagedWal | undefined> {
    const { disk, directory, owner } = place;
    if (!(await disk.exists(directory))) return undefined;
    const salvage = new LogSalvage(owner);
    const sequences = (await disk.list(directory)).flatMap((name) => parseSegmentName(name) ?? []);
    for (const sequence of sequences.toSorted((a, b) => a - b))
      salvage.feed(sequence, await readFile(disk, `${directory}/${segmentName(sequence)}`));
    const log = salvage.finish();
    return log && new DamagedWal(place, log);
  }

  private constructor(place: WalPlace, log: SalvagedLog) {
    this.#place = place;
    this.#log = log;
    this.#entries = [...log.entries];
  }

  entryAt(index: number): LoggedEntry | undefined {
    const entry = this.#entries[index - this.#log.start.index - 1];
    return entry?.kind === "entry" ? entry : undefined;
  }

  /** Fetches what is missing, the last entry first, which is then the anchor of the one before. Resolves with whether that was all. */
  async complete(fetch: (wanted: WantedEntry) => Promise<LoggedEntry | undefined>): Promise<boolean> {
    let anchor: { readonly index: number; readonly term: number } | undefined;
    let isWhole = true;
    for (const [at, { kind, index, term }] of [...this.#entries.entries()].toReversed()) {
      if (term !== undefined) anchor = { index, term };
      if (kind === "entry") continue;
      const { index: anchorIndex, term: anchorTerm } = must(anchor, "the last entry has a term");
      // After a failure, only entries with their own anchor are worth a call.
      const entry = isWhole || term !== undefined ? await fetch({ index, anchorIndex, anchorTerm }) : undefined;
      if (entry === undefined) {
        isWhole = false;
        continue;
      }
      this.#entries[at] = { ...entry, kind: "entry", index };
      anchor = { index, term: entry.term };
    }
    return isWhole;
  }

  /**
   * Writes the whole log as one more segment, and resolves with its sequence. It voids all earlier ones, which the caller
   * must then remove. After a crash in between, the WAL is damaged still, and can be read here again.
   */
  async write(): Promise<number> {
    const { disk, directory, owner } = this.#place;
    const { hardState, start, restoring, lastSegment } = this.#log;
    const segment = lastSegment + 1;
    const records: WalRecord[] = [
      { kind: "segment-head", clusterId: owner.clusterId, memberId: owner.memberId },
      { ...start, kind: "restored" },
      ...(restoring === undefined ? [] : [restoring]),
      ...this.#entries.map((entry) => must(entry.kind === "entry" ? entry : undefined, "no entry is missing")),
      hardState,
    ];
    const batches: Uint8Array[] = [];
    for (let at = 0, offset = 0; at < records.length; at += mendBatchRecords) {
      const batch = records.slice(at, at + mendBatchRecords).map(toRaw);
      const bytes = encodeBatch(batch, { segment, offset }, { batch: 1 + batches.length });
      batches.push(bytes);
      offset += bytes.length;
    }
    await writeAtomically(disk, { path: `${directory}/${segmentName(segment)}`, text: concatBytes(batches) });
    return segment;
  }
}
