// What the undisturbed runs have shown so far, and the timings that follow from them.
import { type Expectation, learn } from "../compare/expectation.ts";
import { stableWords } from "../compare/groups.ts";
import type { Snapshot } from "../compare/snapshot.ts";
import { reactionMsMin, tickMs } from "../limits.ts";
import type { Observation } from "../run/contract.ts";

export class Baseline {
  readonly settleMs: number;
  /** By step. */
  expectations: readonly Expectation[] = [];
  #longestPauseMs = 0;
  readonly #samples: Snapshot[][] = [];

  constructor(settleMs: number, observations: readonly Observation[]) {
    this.settleMs = settleMs;
    this.add(observations);
  }

  /** Somewhat longer than the operator has ever paused within a step. */
  get reactionMs(): number {
    return Math.max(reactionMsMin, Math.min(this.settleMs, this.#longestPauseMs + tickMs));
  }

  /** An observation may end before the last step. Its samples have the same position in each step that it has. */
  add(observations: readonly Observation[]): void {
    for (const { snapshots, longestPauseMs } of observations) {
      this.#longestPauseMs = Math.max(this.#longestPauseMs, longestPauseMs);
      for (const [step, snapshot] of snapshots.entries()) (this.#samples[step] ??= []).push(snapshot);
    }
    const words = new Set(this.#samples.flatMap((samples) => [...stableWords(samples)]));
    this.expectations = this.#samples.map((samples) => learn([...samples], words));
  }
}
