// How many requests one server begins before everything else has its turn. Sockets can hold tens of thousands, and a process that
// began them all at once would hear no peer, fire no timer and see no other client for seconds. So the connections that bring
// many share a round; one that has had its share waits for the next, and its client with it. A quiet client never waits.
// The head of a request is one step and the end of its body another: clients may send thousands of heads before any body.
import { roundShareMin } from "./limits.ts";

/** What one connection has taken of which round. */
export type Taken = { round: number; steps: number };

export class Intake {
  readonly #stepsPerRound: number;
  #round = 0;
  #waiting: (() => void)[] = [];
  /** Connections that had to wait for this round. */
  #crowd = 0;

  constructor(stepsPerRound: number) {
    this.#stepsPerRound = stepsPerRound;
  }

  /** Counts a step. False: the connection has had its share, and is to `wait`. */
  step(taken: Taken): boolean {
    if (taken.round !== this.#round) Object.assign(taken, { round: this.#round, steps: 0 });
    const share = this.#stepsPerRound / Math.max(this.#crowd, this.#waiting.length + 1);
    return ++taken.steps < Math.max(roundShareMin, share);
  }

  /** `goOn` is called in the next round, which begins when every socket has been looked at. */
  wait(goOn: () => void): void {
    if (this.#waiting.push(goOn) === 1) setImmediate(() => this.#nextRound());
  }

  #nextRound(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#round++;
    this.#crowd = waiting.length;
    for (const goOn of waiting) goOn();
  }
}
