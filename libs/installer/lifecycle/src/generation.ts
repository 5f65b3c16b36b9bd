// Generations of a cluster. A restore starts a new one, and control planes of earlier generations must stop. They are
// totally ordered, so of any two that meet exactly one goes on, whatever the machines' clocks said.
import type { ClusterSettings } from "./settings.ts";

export type Generation = {
  readonly number: number;
  /** Breaks the tie between two restores that did not know of each other. */
  readonly token: string;
};

/** A generation as machines pass it on. It can stop control planes, so it is signed. */
export type GenerationRecord = Generation & {
  /** The cluster's ID: clusters that share a CA do not stop each other. */
  readonly cluster: string;
  /** Base64. */
  readonly signature: string;
};

/** A cluster that was never restored. */
export const firstGeneration: Generation = { number: 0, token: "" };

export function generationOf({ generation, storeToken }: ClusterSettings): Generation {
  return generation === undefined ? firstGeneration : { number: generation, token: storeToken };
}

export function isNewer(one: Generation, other: Generation): boolean {
  return one.number === other.number ? one.token > other.token : one.number > other.number;
}

/**
 * Above every known generation, whatever the clock says. The clock only helps against restores that nobody within
 * reach has heard of: the later one then wins.
 */
export function nextGenerationNumber(known: readonly Generation[], nowMs: number): number {
  return Math.max(Math.floor(nowMs / 1_000), 1, ...known.map(({ number }) => number + 1));
}
