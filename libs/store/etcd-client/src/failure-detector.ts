// Decides when to stop waiting for a store member that does not respond. Being slow is no reason: every other member
// may be as slow, and an abandoned write has an unknown outcome. There are two reasons:
//   - Its host is down. Connections take a long time to break, so its port is probed: a live host accepts connections
//     however busy its processes are.
//   - It is stuck: silent for much longer than its recent calls took, while another member commits writes.
// Nothing runs while no call is pending.
import { DecayingPeak } from "@keelson/base";
import type { Clock, Timer } from "@keelson/ports";
import { latencyHalfLifeMs, probeFactorMax, probeMs, silentMs, stuckLatencyFactor, stuckMs } from "./limits.ts";

export type MemberFailure = "unreachable" | "stuck";

export type FailureDetectorOptions = {
  readonly clock: Clock;
  /** Whether the host responds to a connection attempt in time. */
  readonly isReachable: (timeoutMs: number) => Promise<boolean>;
  /** Whether another member commits writes and this one does not serve. `latencyMs` is that of recent calls. */
  readonly isAnotherBetter: (latencyMs: number) => Promise<boolean>;
  /** Called again and again while calls are pending and none is answered. */
  readonly onSilence: () => void;
  readonly onFailure: (failure: MemberFailure) => void;
};

export class FailureDetector {
  readonly #options: FailureDetectorOptions;
  readonly #latency = new DecayingPeak(latencyHalfLifeMs);
  #waiting = 0;
  #heardMs = 0;
  #timer: Timer | undefined;
  /** Multiplies the probes' timeouts. It doubles when they fail, because the host may only be far away. */
  #probeFactor = 1;

  constructor(options: FailureDetectorOptions) {
    this.#options = options;
  }

  /** A call begins; `ended` must follow. */
  began(): void {
    if (this.#waiting++ > 0) return;
    this.#heardMs = this.#options.clock.monoMs();
    this.#lookIn(silentMs);
  }

  /** Records the latency of a successful call. */
  answered(tookMs: number): void {
    if (tookMs < probeMs[0]) this.#probeFactor = 1;
    else this.#latency.record(tookMs, this.#options.clock.monoMs());
  }

  ended(): void {
    this.#heardMs = this.#options.clock.monoMs();
    if (--this.#waiting > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #lookIn(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => void this.#look());
  }

  async #look(): Promise<void> {
    const { clock, onFailure } = this.#options;
    const heardMs = this.#heardMs;
    const failure = await this.#diagnose(clock.monoMs() - heardMs);
    if (failure !== undefined && this.#heardMs === heardMs) onFailure(failure);
    if (this.#waiting === 0) return;
    const dueMs = silentMs - (clock.monoMs() - this.#heardMs);
    this.#lookIn(dueMs > 0 ? dueMs : silentMs);
  }

  async #diagnose(silenceMs: number): Promise<MemberFailure | undefined> {
    const { clock, isAnotherBetter } = this.#options;
    if (silenceMs < silentMs) return undefined;
    this.#options.onSilence();
    if (!(await this.#isReachable())) return "unreachable";
    const latencyMs = this.#latency.at(clock.monoMs());
    if (silenceMs < Math.max(stuckMs, stuckLatencyFactor * latencyMs)) return undefined;
    return (await isAnotherBetter(latencyMs)) ? "stuck" : undefined;
  }

  async #isReachable(): Promise<boolean> {
    for (const timeoutMs of probeMs) if (await this.#options.isReachable(timeoutMs * this.#probeFactor)) return true;
    this.#probeFactor = Math.min(2 * this.#probeFactor, probeFactorMax);
    return false;
  }
}
