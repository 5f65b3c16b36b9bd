// The time of a run, without the time for which its processes waited for a CPU. A starved operator is thus never
// taken for one that is stuck, and a loaded machine only makes a run slower.

export type Tick = {
  /** How long the run meant to sleep. What it slept longer was starvation too. */
  readonly lengthMs: number;
  /** A process is runnable, or a request is unanswered. */
  readonly isBusy: boolean;
  /** The operator is expected to send a request: it is starting, or has to list again. */
  readonly isAwaited: boolean;
  /** Used since the last tick. */
  readonly cpuMs: number;
};

export class Pace {
  /** Idle time and CPU time, so that it also advances for an operator that spins. */
  elapsedMs = 0;
  /** Idle time since the last disturbance. */
  quietMs = 0;
  /** The longest quiet that a change has ended. */
  longestPauseMs = 0;

  tick({ lengthMs, isBusy, isAwaited, cpuMs }: Tick): void {
    this.elapsedMs += isBusy ? Math.min(cpuMs, lengthMs) : lengthMs;
    if (!isBusy && !isAwaited) this.quietMs += lengthMs;
  }

  /** The run itself has done something. */
  disturb(): void {
    this.quietMs = 0;
  }

  /** An object has changed. */
  change(): void {
    this.longestPauseMs = Math.max(this.longestPauseMs, this.quietMs);
    this.quietMs = 0;
  }
}
