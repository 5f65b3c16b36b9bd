// The five guarantees that the judge of recoveries checks, and the record of one run.
import type { Prng } from "@keelson/base";

export const guarantees = {
  mirror: "a consumer's mirror equals the store, or the consumer was told to start again",
  revisions: "no revision means two things to one observer, and no fencing token falls",
  separation: "two histories never mix, and nothing crashes when they meet",
  success: "a command that reports success leaves a cluster that can read all its data",
  advice: "following a refusal's advice never destroys the newest copy",
} as const;

/** It ends the run. */
export class Violation extends Error {
  constructor(guarantee: keyof typeof guarantees, what: string) {
    super(`${guarantee}: ${what}`);
  }
}

export function check(holds: boolean, guarantee: keyof typeof guarantees, what: string): asserts holds {
  if (!holds) throw new Violation(guarantee, what);
}

/** Where a run takes its choices from, and reports what it does. */
export type Run = {
  readonly prng: Prng;
  story(line: string): void;
  count(what: string): void;
};
