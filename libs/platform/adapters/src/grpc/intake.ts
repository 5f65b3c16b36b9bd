// Limits how many requests a server starts per event loop turn. Sockets can hold tens of thousands, and starting them
// all at once would starve peers, timers and other clients for seconds. Busy connections therefore share a budget per
// round; one that has used its share is not read until the next round. A quiet client never waits. A request's headers
// and the end of its body each count as a step, since a client may send thousands of headers before any body.
import { roundShareMin } from "./limits.ts";

/** The steps that one connection has used in a round. */
export type Taken = { round: number; steps: number };

export class Intake {
  readonly #stepsPerRound: number;
  #round = 0;
  #waiting: (() => void)[] = [];
  /** Connections that had to wait for this round. */
  #waitingCount = 0;

  constructor(stepsPerRound: number) {
    this.#stepsPerRound = stepsPerRound;
  }

  /** Counts a step. False if the connection has used its share and must `wait`. */
  step(taken: Taken): boolean {
    if (taken.round !== this.#round) Object.assign(taken, { round: this.#round, steps: 0 });
    const share = this.#stepsPerRound / Math.max(this.#waitingCount, this.#waiting.length + 1);
    return ++taken.steps < Math.max(roundShareMin, share);
  }

  /** Calls `goOn` in the next round, which starts after every socket has been polled. */
  wait(goOn: () => void): void {
    if (this.#waiting.push(goOn) === 1) setImmediate(() => this.#nextRound());
  }

  #nextRound(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#round++;
    this.#waitingCount = waiting.length;
    for (const goOn of waiting) goOn();
  }
}
