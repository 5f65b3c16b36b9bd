// The background work on the log's files: rewriting them without their freed entries, and checking them for damage.
// Transactions and sweeps may run between two steps.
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

  /** Has every entry that is freed by now removed from the disk. Call it inside a write. */
  purge(): void {
    this.#rewriting = undefined; // its copy may have such entries
    this.#log.seal();
    for (const file of this.#log.files) this.#log.markForPurge(file);
  }

  /**
   * Checks the next file, after the last one the first. It also has the file purged, so that no compacted value stays on
   * the disk for good. Throws AppError `storage.damaged`.
   */
  *scrub(): Steps {
    const log = this.#log;
    // A round ends at the file that was the last when it began, because a busy store adds files faster than they are checked.
    if (log.scrubbedId >= this.#roundEndId) log.scrubbedId = 0;
    if (log.scrubbedId === 0) this.#roundEndId = log.files.at(-1)?.facts.lastId ?? 0;
    const file = log.files.find(({ facts }) => facts.lastId > log.scrubbedId);
    log.scrubbedId = file?.facts.lastId ?? 0;
    if (file === undefined) return;
    yield* this.#visitLive(file, () => undefined);
    if (this.#exists(file)) log.markForPurge(file);
  }

  *#rewrite(sources: readonly LogFile[]): Steps {
    const copy = new FileBuilder(sources.reduce((sum, { liveBytes }) => sum + liveBytes, 0));
    const copied = sources.map((source) => ({ source, slots: [] as number[], ids: [] as number[] }));
    const meter = new StepMeter(this.#stepSize);
    for (const { source, slots, ids } of copied) {
      const add = (slot: number, id: number, bytes: Uint8Array): void => {
        copy.add(id, bytes);
        slots.push(slot);
        ids.push(id);
      };
      yield* this.#visitLive(source, add, meter);
    }
    // A source is removed as soon as its last entry is freed.
    const remaining = sources.filter((source) => this.#exists(source));
    if (remaining.length === 0) return;
    this.#log.replace(remaining, copy);
    for (const { source, slots, ids } of copied)
      for (const [i, slot] of slots.entries()) if (source.isFreed(slot)) this.#log.free(ids[i] as number);
  }

  /** Reads and checks the file's live entries. It ends early if the file is removed during a pause. */
  *#visitLive(
    file: LogFile,
    visit: (slot: number, id: number, bytes: Uint8Array) => void,
    meter = new StepMeter(this.#stepSize),
  ): Steps {
    if (!this.#exists(file)) return;
    file.checkTable();
    for (let slot = 0; slot < file.facts.entries; slot++) {
      if (file.isFreed(slot)) continue;
      const id = file.idAt(slot);
      const bytes = file.read(slot);
      visit(slot, id, bytes);
      if (!meter.add(1 / copiedEntriesPerRow, bytes.length)) continue;
      yield;
      if (!this.#exists(file)) return;
    }
  }

  #exists(file: LogFile): boolean {
    return this.#log.files.includes(file);
  }
}
