// Looks for damage in the log's files before a read needs them. Transactions, sweeps and rewrites may run between two steps.
// A damaged value is reported and the check goes on, because it can be fetched again. All other damage is also thrown.
import type { ValueName } from "@keelson/ports";
import { copiedEntriesPerRow } from "../limits.ts";
import { StepMeter, type Steps, type StepSize } from "../steps.ts";
import type { EntryLog } from "./entry-log.ts";
import type { LogFile } from "./log-file.ts";

/** Names the values that these entries hold. An entry that holds a piece of a record is left out. */
export type NameValues = (ids: ReadonlySet<number>) => Steps<ReadonlyMap<number, ValueName>>;

export class Scrubber {
  readonly #log: EntryLog;
  readonly #meter: StepMeter;
  readonly #nameValues: NameValues;
  /** The damaged entries that have been named, which takes a search of the whole store. */
  readonly #names = new Map<number, ValueName>();
  /** The first pass begins after this ID, so that a member which restarts often still checks all of its files. */
  #firstPassAfter: number;

  constructor(log: EntryLog, stepSize: StepSize, nameValues: NameValues) {
    this.#log = log;
    this.#meter = new StepMeter(stepSize);
    this.#nameValues = nameValues;
    this.#firstPassAfter = log.purgeRoundId;
  }

  /** Checks that each file exists and has its size. */
  *checkPresence(): Steps {
    for (let at = 0; at < this.#log.files.length; at++) {
      this.#log.files[at]?.checkPresence();
      if (this.#meter.add(1, 0)) yield;
    }
  }

  /** Checks every entry that is in a file when it begins. A busy store adds files faster than they are checked. */
  *checkAll(): Steps {
    const middle = this.#firstPassAfter;
    this.#firstPassAfter = 0;
    yield* this.#checkFiles(middle, this.#log.files.at(-1)?.facts.lastId ?? 0);
    yield* this.#checkFiles(0, middle);
  }

  /** Checks the files in which damage has been met. Each stays a suspect until its damaged values are restored or freed. */
  *checkSuspects(): Steps {
    const suspects = this.#log.files.filter(({ isSuspect }) => isSuspect);
    if (suspects.length === 0) this.#names.clear();
    for (const file of suspects) yield* this.#check(file);
  }

  /** Goes by IDs, because a rewrite may replace a file during its check. The new one has only checked entries. */
  *#checkFiles(afterId: number, lastId: number): Steps {
    for (let reached = afterId; reached < lastId;) {
      const file = this.#log.fileAfter(reached);
      if (file === undefined) return;
      reached = file.facts.lastId;
      yield* this.#check(file);
    }
  }

  *#check(file: LogFile): Steps {
    const damaged = new Map<number, number>();
    for (const slot of file.liveSlots()) {
      const bytes = file.entryUnchecked(slot);
      if (!file.isIntact(slot, bytes)) damaged.set(file.idAt(slot), slot);
      if (this.#meter.add(1 / copiedEntriesPerRow, bytes.length)) yield;
    }
    file.isSuspect = damaged.size > 0;
    const unnamed = new Set(damaged.keys().filter((id) => !this.#names.has(id)));
    if (unnamed.size > 0) for (const [id, name] of yield* this.#nameValues(unnamed)) this.#names.set(id, name);
    for (const [id, slot] of damaged) {
      if (file.isRemoved || file.isFreed(slot)) continue;
      const error = file.damagedEntry(slot, this.#names.get(id));
      if (error.value === undefined) throw error;
    }
  }
}
