// The jumps of the clock that a shipper has seen recorded at its location. If the location loses those files, the shipper
// records the jumps again. Otherwise a time that the clock showed twice would seem to have only its later meaning.
import type { ClockJump } from "./headers.ts";
import { clockJumpMs, clockJumpsMax } from "./limits.ts";
import type { KnownTimeline } from "./lineage.ts";
import { type TimelineId, timelineKey } from "./names.ts";

export class KnownJumps {
  /** Oldest first, each with the key of the timeline to which its revision belongs. */
  #known: readonly { readonly jump: ClockJump; readonly timeline: string }[] = [];

  /** Notes the jumps in a timeline's record. */
  add(timeline: TimelineId, jumps: readonly ClockJump[]): void {
    const added = jumps.filter((jump) => !this.#known.some((known) => isSameJump(known.jump, jump)));
    const entries = added.map((jump) => ({ jump, timeline: timelineKey(timeline) }));
    this.#known = [...this.#known, ...entries].slice(-clockJumpsMax);
  }

  /**
   * Notes the jumps of the timelines that are at the location, and returns those that none of them has any more. These have
   * revision 0, which is before any timeline, unless they are of the timeline that the shipper continues.
   */
  reconcile(found: readonly KnownTimeline[], continued: TimelineId | undefined): readonly ClockJump[] {
    for (const timeline of found) this.add(timeline, timeline.record?.clockJumps ?? []);
    const recorded = found.flatMap(({ record }) => record?.clockJumps ?? []);
    const isLost = (jump: ClockJump): boolean => !recorded.some((other) => isSameJump(other, jump));
    const continuedKey = continued && timelineKey(continued);
    this.#known = this.#known.map(({ jump, timeline }) => ({
      timeline,
      jump: isLost(jump) && timeline !== continuedKey ? { ...jump, revision: 0 } : jump,
    }));
    return this.#known.map(({ jump }) => jump).filter(isLost);
  }
}

/** Shippers with the same clock notice its jump at slightly different times. */
export function isSameJump(a: ClockJump, b: ClockJump): boolean {
  return Math.abs(a.fromMs - b.fromMs) <= clockJumpMs / 2 && Math.abs(a.toMs - b.toMs) <= clockJumpMs / 2;
}
