// Acts on the keys that control the history: holds, which delay automatic compaction, and erasures.
import { prefixEnd, text, utf8 } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import type { Scope } from "@keelson/ports";
import { erasuresPrefix, etcdserverpb, heldRevision, holdsPrefix, mvccpb, resourceOfKey } from "@keelson/wire";
import { sweepPauseMs } from "./limits.ts";

/** The lowest revision that a hold keeps readable; Infinity if there is none. */
export function lowestHold(state: Pick<StoreState, "range" | "compactedRevision">): number {
  const held = keysBelow(state, holdsPrefix).flatMap(({ value }) => heldRevision(text(value)) ?? []);
  return held.reduce((lowest, one) => (one >= state.compactedRevision ? Math.min(lowest, one) : lowest), Infinity);
}

type ErasingState = Pick<StoreState, "range" | "heads" | "compactedRevision" | "erase">;

const erasuresResource = resourceOfKey(utf8(erasuresPrefix));

/** Carries out erasures in the background. Progress is not stored: a member repeats them when it starts. */
export class EraseLoop {
  readonly #state: ErasingState;
  readonly #scope: Scope;
  /** Erasures up to this revision are done. */
  #done = 0;
  #isRunning = false;

  constructor(state: ErasingState, scope: Scope) {
    this.#state = state;
    this.#scope = scope;
  }

  /** Call it after each applied batch. */
  poke(): void {
    const head = this.#state.heads.get(erasuresResource) ?? 0;
    if (this.#isRunning || head <= this.#done) return;
    const after = this.#done;
    this.#done = head;
    this.#isRunning = true;
    this.#scope.run("erase", async (scope) => {
      await scope.sleep(sweepPauseMs);
      if (!scope.stopped) await this.#erase(after, scope);
      this.#isRunning = false;
      if (!scope.stopped) this.poke();
    });
  }

  /** Call it after loading a snapshot, whose sender may not have finished its erasures. */
  restart(): void {
    this.#done = 0;
    this.poke();
  }

  async #erase(after: number, scope: Scope): Promise<void> {
    for (const { key, value, modRevision } of keysBelow(this.#state, erasuresPrefix)) {
      if (modRevision <= after || modRevision < this.#state.compactedRevision) continue;
      const erasure = { key: key.subarray(erasuresPrefix.length), revision: modRevision, replacement: value };
      for (const _ of this.#state.erase(erasure)) {
        await scope.sleep(sweepPauseMs);
        if (scope.stopped) return;
      }
    }
  }
}

function keysBelow(state: Pick<StoreState, "range">, prefix: string): mvccpb.KeyValue[] {
  const key = utf8(prefix);
  const request = etcdserverpb.RangeRequest.decode(etcdserverpb.RangeRequest.encode({ key, rangeEnd: prefixEnd(key) }));
  const read = state.range(request);
  return read.ok ? read.value.kvs.map((bytes) => mvccpb.KeyValue.decode(new Uint8Array(bytes))) : [];
}
