// Repairs single values while the member serves. The state reports a damaged value just before the read throws.
//
// Only some readers can bear that error: the scrub, the archive, the event log, a watch, a peer's read, and a client's request.
// Any other may be left half done, such as an entry that is being applied. So unless one of the former claims the error
// within the turn, the member restarts, and fetches the value before it applies anything (repair-database.ts).
import { text } from "@keelson/base";
import { type Clock, DamageError, type Logger, type Scope, type ValueName } from "@keelson/ports";
import { fetchValue, valueId, type ValueSources } from "./fetch-value.ts";
import { attemptPauseMaxMs, valueWaitMs } from "./limits.ts";

export type ValueRepairsOptions = {
  readonly clock: Clock;
  readonly scope: Scope;
  readonly logger: Logger;
  /** Leaves a note, in case that the error ends the process, and removes it. */
  readonly leaveNote: (error: DamageError) => void;
  readonly removeNote: () => Promise<void>;
  /** Ends the process. */
  readonly onFatal: (error: unknown) => void;
  /** Call before the first value of a series is restored. It may reject. */
  readonly begin: (error: DamageError) => Promise<void>;
  readonly record: (error: DamageError) => Promise<void>;
};

type Damaged = { readonly error: DamageError; readonly name: ValueName; isLogged: boolean };

export class ValueRepairs {
  readonly #options: ValueRepairsOptions;
  readonly #damaged = new Map<string, Damaged>();
  readonly #unclaimed = new Set<DamageError>();
  #isTolerating = false;
  #hasNote = false;
  /** Resolves when the next round of fetches has ended. */
  #round = Promise.withResolvers<void>();
  #wake = Promise.withResolvers<void>();

  constructor(options: ValueRepairsOptions) {
    this.#options = options;
  }

  /** The state's `onDamage`. */
  readonly found = (error: DamageError): void => {
    const { clock, onFatal, leaveNote } = this.#options;
    const name = error.value;
    if (name === undefined) return onFatal(error);
    if (!this.#damaged.has(valueId(name))) this.#damaged.set(valueId(name), { error, name, isLogged: false });
    this.#wake.resolve();
    if (this.#isTolerating) return;
    if (!this.#hasNote) leaveNote(error);
    this.#hasNote = true;
    this.#unclaimed.add(error);
    clock.soon(() => this.#unclaimed.has(error) && onFatal(error));
  };

  /** True while a damaged value waits for a sound copy. */
  get hasDamage(): boolean {
    return this.#damaged.size > 0;
  }

  /** Runs a read that can bear a damaged value. */
  tolerating<T>(read: () => T): T {
    this.#isTolerating = true;
    try {
      return read();
    } finally {
      this.#isTolerating = false;
    }
  }

  /** Call it with the error of a request. Undefined unless that is a damaged value; then resolves with whether it was repaired. */
  claim(error: unknown): Promise<boolean> | undefined {
    if (!(error instanceof DamageError) || error.value === undefined) return undefined;
    this.#unclaimed.delete(error);
    const id = valueId(error.value);
    const late = Promise.withResolvers<void>();
    const timer = this.#options.clock.after(valueWaitMs, late.resolve);
    return Promise.race([this.#round.promise, late.promise]).then(() => {
      timer.cancel();
      return !this.#damaged.has(id);
    });
  }

  /** Runs until the scope stops. `findNeighbours` reports the other damaged values of the same files. */
  run(sources: ValueSources, { findNeighbours, flush }: RunningState): void {
    const { scope, onFatal } = this.#options;
    scope.onStop(() => this.#wake.resolve());
    scope.run("value-repairs", async () => {
      try {
        while (!scope.stopped) {
          if (this.#damaged.size === 0) await this.#wake.promise;
          this.#wake = Promise.withResolvers();
          if (scope.stopped) return;
          await findNeighbours();
          await this.#fetchAll(sources, flush);
          if (this.#damaged.size > 0) await scope.sleep(attemptPauseMaxMs);
        }
      } catch (error) {
        onFatal(error);
      }
    });
  }

  async #fetchAll(sources: ValueSources, flush: RunningState["flush"]): Promise<void> {
    const { logger, begin, record, removeNote } = this.#options;
    const [first] = this.#damaged.values();
    if (first === undefined) return;
    if (!first.isLogged) await begin(first.error);
    let repaired: DamageError | undefined;
    for (const [id, damaged] of this.#damaged) {
      if (await fetchValue(sources, damaged.name)) {
        this.#damaged.delete(id);
        repaired ??= damaged.error;
      } else if (!damaged.isLogged) {
        damaged.isLogged = true;
        logger.log("error", "no other member has supplied a damaged value; reads of it fail", {
          cause: damaged.error.message,
          key: text(damaged.name.key),
          revision: damaged.name.modRevision,
          do: "start the other members. If there are none, put or delete that key, and compact at a later revision",
        });
      }
    }
    this.#round.resolve();
    this.#round = Promise.withResolvers();
    if (repaired !== undefined) {
      await flush();
      await record(repaired);
    }
    if (!this.#hasNote || this.#unclaimed.size > 0) return;
    await removeNote();
    this.#hasNote = false;
  }
}

type RunningState = { readonly findNeighbours: () => Promise<void>; readonly flush: () => Promise<void> };
