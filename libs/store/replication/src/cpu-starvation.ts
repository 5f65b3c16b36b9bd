// How much CPU starvation stretches the election timeout. On an overloaded machine a live leader can be silent for longer
// than the timeout, its successor would be too, and every election disrupts the requests in flight. The timeout grows
// only when both hold: this process keeps waiting for a CPU, and the peer it depends on recently resumed after a
// silence without an election. A partition or pause alone predicts nothing. Both observations decay within a minute.
import { timeoutFactorMax, silenceFactor, starvationHalfLifeMs, starvedFraction, tickMs } from "./limits.ts";

/** The steady-state value of a sum that gains 1 per millisecond and halves every `starvationHalfLifeMs`. */
const weightMs = starvationHalfLifeMs / Math.LN2;

export class CpuStarvation {
  readonly #electionMs: number;
  #heardMs: number;
  /** The longest silence that ended without an election, and the total CPU wait, both decayed up to `#agedMs`. */
  #silenceMs = 0;
  #waitedMs = 0;
  #agedMs: number;

  constructor(electionMs: number, nowMs: number) {
    this.#electionMs = electionMs;
    this.#heardMs = nowMs;
    this.#agedMs = nowMs;
  }

  /** Records a message from the leader (on a follower) or from any follower (on the leader). */
  heard(nowMs: number): void {
    this.#silenceMs = Math.max(this.#silenceMs, nowMs - this.#heardMs);
    this.#heardMs = nowMs;
  }

  /** Restarts the measurement of silence after a change of role or leader. */
  turn(nowMs: number): void {
    this.#heardMs = nowMs;
  }

  /** Records the time since the previous tick. One long delay counts little, because it may have been a pause. */
  ticked(elapsedMs: number, nowMs: number): void {
    const faded = 0.5 ** ((nowMs - this.#agedMs) / starvationHalfLifeMs);
    const lateMs = elapsedMs - tickMs;
    this.#waitedMs = this.#waitedMs * faded + (lateMs > tickMs ? Math.min(lateMs, this.#electionMs) : 0);
    this.#silenceMs *= faded;
    this.#agedMs = nowMs;
  }

  /** The multiplier of the election timeout: 1 unless this process is starved of CPU. */
  get factor(): number {
    if (this.#waitedMs < starvedFraction * weightMs) return 1;
    return Math.min(timeoutFactorMax, Math.max(1, (silenceFactor * this.#silenceMs) / this.#electionMs));
  }
}
