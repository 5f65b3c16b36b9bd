// The background work on the log's files: rewriting them without their freed entries.
// Transactions and sweeps may run between two steps.
//
// Invariants:
//   1. A rewrite changes nothing before its last step, so it may be dropped at any pause.
//   2. Entries are only ever freed, never revived. So a copy has at least the entries that are live at its end, and the
//      last step frees the others. Afterwards as many entries are live as before that step.
//   3. An entry is copied together with its checksum, so damage never gets a new, valid checksum.
import { assert } from "@keelson/base";
import { copiedEntriesPerRow } from "../limits.ts";
import { StepMeter, type Steps, type StepSize } from "../steps.ts";
import type { EntryLog } from "./entry-log.ts";
import { FileBuilder } from "./file-builder.ts";
import type { LogFile } from "./log-file.ts";
import { nextRewrite } from "./reclaim-plan.ts";

export class Reclaimer {
  readonly #log: EntryLog;
  readonly #stepSize: StepSize;
  #rewriting: Steps | undefined;
  #roundEndId: number;

  constructor(log: EntryLog, stepSize: StepSize) {
    this.#log = log;
    this.#stepSize = stepSize;
    this.#roundEndId = log.files.at(-1)?.facts.lastId ?? 0;
  }

  /** True while a file has freed entries that must leave the disk. */
  get isPurging(): boolean {
    return this.#log.files.some(({ mustPurge }) => mustPurge);
  }

  /** The files were marked for the erasures up to this revision. */
  get purgedRevision(): number {
    return this.#log.purgedRevision;
  }

  /** Chooses the next rewrite unless one is under way. Returns whether `step` has work. */
  plan({ isSweeping }: { readonly isSweeping: boolean }): boolean {
    if (this.#rewriting !== undefined) return true;
    const sources = nextRewrite(this.#log.files, { roomBytes: this.#log.roomBytes, isSweeping });
    if (sources.length > 0) this.#rewriting = this.#rewrite(sources);
    return sources.length > 0;
  }

  /** Call it inside a write. */
  step(): void {
    if (this.#rewriting?.next().done === true) this.#rewriting = undefined;
  }

  /** Marks each file with freed entries for rewriting, so that erased values leave the disk. Call it inside a write. */
  purge(erasedRevision: number = this.purgedRevision): void {
    this.#log.purgedRevision = erasedRevision;
    this.#rewriting = undefined; // its copy may have such entries
    this.#log.seal();
    for (const file of this.#log.files) this.#log.markForPurge(file);
  }

  /** Marks the next file for a purge, so that no compacted value stays on the disk for good. */
  purgeNext(): void {
    const log = this.#log;
    // A round ends at the file that was the last when it began, because a busy store adds files faster than this takes them.
    if (log.purgeRoundId >= this.#roundEndId) log.purgeRoundId = 0;
    if (log.purgeRoundId === 0) this.#roundEndId = log.files.at(-1)?.facts.lastId ?? 0;
    const file = log.fileAfter(log.purgeRoundId);
    log.purgeRoundId = file?.facts.lastId ?? 0;
    if (file !== undefined) log.markForPurge(file);
  }

  /** `EntryLog.restore`, which replaces a file that the current rewrite may have as a source. Call it inside a write. */
  restore(id: number, bytes: Uint8Array): boolean {
    this.#rewriting = undefined;
    return this.#log.restore(id, bytes);
  }

  *#rewrite(sources: readonly LogFile[]): Steps {
    const copy = new FileBuilder(sources.reduce((sum, { liveBytes }) => sum + liveBytes, 0));
    const copied = sources.map((source) => ({ source, slots: [] as number[], ids: [] as number[] }));
    const meter = new StepMeter(this.#stepSize);
    for (const { source, slots, ids } of copied) {
      for (const slot of source.liveSlots()) {
        const id = source.idAt(slot);
        const bytes = source.entryUnchecked(slot);
        if (!source.isIntact(slot, bytes)) {
          // The scrubber reports it. A throw inside this write would end the member, although the value can be fetched again.
          source.isSuspect = true;
          return;
        }
        copy.add(id, bytes, source.checksumAt(slot));
        slots.push(slot);
        ids.push(id);
        if (meter.add(1 / copiedEntriesPerRow, bytes.length)) yield;
      }
    }
    // A source is removed as soon as its last entry is freed.
    const remaining = sources.filter((source) => !source.isRemoved);
    if (remaining.length === 0) return;
    const liveBefore = this.#liveEntries;
    this.#log.replace(remaining, copy);
    for (const { source, slots, ids } of copied)
      for (const [i, slot] of slots.entries()) if (source.isFreed(slot)) this.#log.free(ids[i] as number);
    assert(this.#liveEntries === liveBefore, "a rewrite neither loses nor revives an entry", { liveBefore });
  }

  get #liveEntries(): number {
    return this.#log.files.reduce((sum, { liveEntries }) => sum + liveEntries, 0);
  }
}
