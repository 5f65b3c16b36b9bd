// Acts on the keys that control the history: holds, which delay automatic compaction, and erasures.
import { prefixEnd, text, utf8 } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import type { Erasure } from "@keelson/mvcc";
import type { Scope } from "@keelson/ports";
import type { Turns } from "@keelson/process";
import { erasesPrefix, erasuresPrefix, erasuresResource, etcdserverpb, mvccpb } from "@keelson/wire";
import { heldRevision, holdsPrefix, holdsSecrets } from "@keelson/wire";
import { sweepPauseMs } from "./limits.ts";

/** The revisions that holds name, ascending. */
export function heldRevisions(state: Pick<StoreState, "range">): number[] {
  return revisionsOf(keysBelow(state, holdsPrefix));
}

/** Those of the holds that also keep the values of secrets. */
export function revisionsHeldWithSecrets(state: Pick<StoreState, "range">): number[] {
  return revisionsOf(keysBelow(state, holdsPrefix).filter(({ value }) => holdsSecrets(text(value))));
}

function revisionsOf(holds: readonly mvccpb.KeyValue[]): number[] {
  return holds.flatMap(({ value }) => heldRevision(text(value)) ?? []).sort((a, b) => a - b);
}

/** The lowest revision that a hold keeps readable; Infinity if there is none. */
export function lowestHold(state: Pick<StoreState, "range" | "compactedRevision">): number {
  return heldRevisions(state).find((revision) => revision >= state.compactedRevision) ?? Infinity;
}

/** The revision of the last change of an erasure key; 0 if there was none. */
export function erasuresHead(state: Pick<StoreState, "heads">): number {
  return state.heads.get(erasuresResource) ?? 0;
}

export function listErasures(state: Pick<StoreState, "range">): Erasure[] {
  return keysBelow(state, erasuresPrefix).map(({ key, value, modRevision }) => ({
    key: key.subarray(erasuresPrefix.length),
    revision: modRevision,
    replacement: value,
  }));
}

type ErasingState = Pick<StoreState, "range" | "heads" | "retainedRevision" | "erase" | "logMaintenance">;

/** Carries out erasures in the background. Progress is not stored: a member repeats them when it starts. */
export class EraseLoop {
  readonly #state: ErasingState;
  readonly #scope: Scope;
  readonly #turns: Turns;
  /** Erasures up to this revision are done, or under way. */
  #done = 0;
  #finished = 0;
  #isRunning = false;

  constructor(state: ErasingState, { scope, turns }: { readonly scope: Scope; readonly turns: Turns }) {
    this.#state = state;
    this.#scope = scope;
    this.#turns = turns;
  }

  /** No value of the erasures up to this revision can be read from the database. Its files may still have some. */
  get finishedRevision(): number {
    return this.#finished;
  }

  /** Call it after each applied batch. */
  poke(): void {
    const head = erasuresHead(this.#state);
    if (this.#isRunning || head <= this.#done) return;
    const after = this.#done;
    this.#done = head;
    this.#isRunning = true;
    this.#scope.run("erase", async (scope) => {
      await scope.sleep(sweepPauseMs);
      if (!scope.stopped) await this.#erase(after, scope);
      // A snapshot that has replaced the state meanwhile has reset `#done`, and its erasures are still to come.
      if (!scope.stopped && this.#done === head) {
        this.#state.logMaintenance.purgeErased(head);
        this.#finished = head;
      }
      this.#isRunning = false;
      if (!scope.stopped) this.poke();
    });
  }

  /** Call it after loading a snapshot, whose sender may not have finished its erasures. */
  restart(): void {
    this.#done = 0;
    this.#finished = 0;
    this.poke();
  }

  async #erase(after: number, scope: Scope): Promise<void> {
    for (const erasure of listErasures(this.#state)) {
      if (erasure.revision <= after || erasure.revision < this.#state.retainedRevision) continue;
      for (const _ of this.#state.erase(erasure)) {
        await this.#turns.next();
        if (scope.stopped) return;
        if (erasure.revision < this.#state.retainedRevision) break; // the sweep has deleted the rest
      }
      // Release 0.8 ignores the erasure of a prefix, and yet records the files as purged.
      if (erasesPrefix(erasure.key)) this.#state.logMaintenance.purge();
    }
  }
}

function keysBelow(state: Pick<StoreState, "range">, prefix: string): mvccpb.KeyValue[] {
  const key = utf8(prefix);
  const request = etcdserverpb.RangeRequest.decode(etcdserverpb.RangeRequest.encode({ key, rangeEnd: prefixEnd(key) }));
  const read = state.range(request);
  return read.ok ? read.value.kvs.map((bytes) => mvccpb.KeyValue.decode(new Uint8Array(bytes))) : [];
}
