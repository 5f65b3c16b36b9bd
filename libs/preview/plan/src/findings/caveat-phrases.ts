// Builds caveats that are given only where they apply.
import type { Caveat } from "../report.ts";
import { listed } from "../wording.ts";

export function when(condition: boolean, topic: Caveat["topic"], message: string): readonly Caveat[] {
  return condition ? [{ topic, message }] : [];
}

/** None if there are no names. */
export function about(names: readonly string[], topic: Caveat["topic"], text: string): readonly Caveat[] {
  return when(names.length > 0, topic, `${text}: ${listed(names)}.`);
}

/** Marks caveats behind which harm may hide, so that a plan with one is not called harmless. */
export function notKnown(caveats: readonly Caveat[]): readonly Caveat[] {
  return caveats.map((caveat) => ({ ...caveat, isUnknown: true }));
}
