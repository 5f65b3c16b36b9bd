// When a member seals its pending revisions. Members apply the same revisions at the same moment, so by one rule they would
// all seal together, and a quorum would be slow. Instead they take turns, in the order of their IDs.
import type { RevisionRange } from "@keelson/archive";
import { sealRevisionsMax, sealTurnMs } from "./limits.ts";

/** A member's position among all members, from 0. */
export type Turn = { readonly position: number; readonly members: number };

export const firstTurn: Turn = { position: 0, members: 1 };

export type SealSituation = {
  /** Undefined if all revisions are archived. */
  readonly pending: RevisionRange | undefined;
  readonly compactedRevision: number;
  readonly nowMs: number;
  readonly turn: Turn;
};

export function turnOf(memberId: bigint, members: readonly { readonly id: bigint }[]): Turn {
  const others = members.filter(({ id }) => id !== memberId);
  return { position: others.filter(({ id }) => id < memberId).length, members: others.length + 1 };
}

export class SealSchedule {
  readonly #delayMsMax: number;
  /** Since when revisions have been pending, and since when some of them have been compacted. */
  #pendingSinceMs: number | undefined;
  #compactedSinceMs: number | undefined;

  /** No revision waits longer than `delayMsMax`. */
  constructor(delayMsMax: number) {
    this.#delayMsMax = delayMsMax;
  }

  isDue({ pending, compactedRevision, nowMs, turn }: SealSituation): boolean {
    if (pending === undefined) {
      this.caughtUp();
      return false;
    }
    const turnMs = turn.position * sealTurnMs;
    this.#pendingSinceMs ??= nowMs;
    this.#compactedSinceMs = pending.after < compactedRevision ? (this.#compactedSinceMs ?? nowMs) : undefined;
    const isLate = nowMs - this.#pendingSinceMs >= Math.max(this.#delayMsMax - turnMs, this.#delayMsMax / 2);
    const isCompacted = this.#compactedSinceMs !== undefined && nowMs - this.#compactedSinceMs >= turnMs;
    return isLate || isCompacted || periodOf(pending.last, turn) > periodOf(pending.after, turn);
  }

  /** Call it when all revisions that were pending have been sealed. */
  caughtUp(): void {
    this.#pendingSinceMs = undefined;
    this.#compactedSinceMs = undefined;
  }
}

/** Each member seals once in `sealRevisionsMax` revisions, and the members' periods begin evenly apart. */
function periodOf(revision: number, { position, members }: Turn): number {
  return Math.floor(revision / sealRevisionsMax + position / members);
}
