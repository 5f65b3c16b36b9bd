// Applies committed entries to one state, a step at a time. Most steps apply a whole batch. An entry with more work than
// a step, such as a large delete, is paused, and continued by the next step. Until it ends, the applied index, the
// revision and everything that readers see are those before it.
import { assert, logIndex, must, revision as toRevision } from "@keelson/base";
import { StepMeter, type Steps } from "@keelson/mvcc";
import { applyEntry, type EntryEffect } from "./apply.ts";
import type { ApplyResult, StateEntry } from "./contract.ts";
import type { ReadRoom } from "./deferred-reads.ts";
import { ok } from "./errors.ts";
import { LeaseForecast } from "./lease-forecast.ts";
import type { StateInstance } from "./state-instance.ts";

export class EntryApplier {
  readonly #state: StateInstance;
  /** It counts across entries, so that a batch of many middling deletes pauses too. */
  readonly #meter: StepMeter;
  /** One object for all steps, because a paused entry keeps it. */
  readonly #room: ReadRoom = { bytes: 0 };
  #paused: Steps<EntryEffect> | undefined;
  #forecast: LeaseForecast | undefined;
  readonly #mustPause: () => boolean;

  /** A step ends early once `mustPause` is true, but always makes some progress. */
  constructor(state: StateInstance, mustPause: () => boolean) {
    this.#mustPause = mustPause;
    this.#state = state;
    this.#meter = new StepMeter(state.store.log.stepSize, mustPause);
  }

  get isPaused(): boolean {
    return this.#paused !== undefined;
  }

  /** Runs inside a storage write. `entries` begin right after the applied index. Returns the results of those it ends. */
  step(entries: readonly StateEntry[], roomBytes?: number): ApplyResult[] {
    const { store } = this.#state;
    this.#room.bytes = roomBytes ?? 0;
    const room = roomBytes === undefined ? undefined : this.#room;
    const results: ApplyResult[] = [];
    let { appliedIndex, appliedTerm, clusterTimeMs } = store.position;
    for (const entry of entries) {
      assert(entry.index === appliedIndex + 1, "entries follow without a gap", {
        applied: appliedIndex,
        entry: entry.index,
      });
      const steps = this.#paused ?? applyEntry(this.#state, entry, { clusterTimeMs, meter: this.#meter, room });
      const step = steps.next();
      this.#paused = step.done === true ? undefined : steps;
      if (step.done !== true) break;
      ({ clusterTimeMs } = step.value);
      appliedIndex = entry.index;
      appliedTerm = entry.term;
      results.push(step.value.result);
      if (this.#mustPause()) break;
    }
    store.reached({ appliedIndex, appliedTerm, clusterTimeMs });
    return results;
  }

  /** See `StoreState.foresee`. */
  foresee(entries: readonly StateEntry[]): ApplyResult[] {
    const { store } = this.#state;
    const next = store.position.appliedIndex + 1;
    if (entries[0]?.index === next) this.#forecast = new LeaseForecast(this.#state);
    const revision = toRevision(store.revision);
    return entries.flatMap((entry) => {
      const forecast = must(this.#forecast, "a forecast begins at the first entry that is not applied");
      const ttls = forecast.follow(entry, { hasBegun: entry.index === next && this.isPaused });
      if (ttls === undefined) return [];
      const outcome = ok({ op: "leaseRenew" as const, ttls });
      return [{ index: logIndex(entry.index), outcome, revision, madeRevision: false, record: undefined }];
    });
  }
}
