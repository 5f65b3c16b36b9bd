// Gives revisions a time. The store records none, so it is the time in a revision's cause, which the history commands
// show too, or else when the shipper first saw the revision. It also notices when the wall clock jumps.
// A member's archive has a simpler rule, because a member sees each revision as it applies it. A shipper may have been
// away, and a restore to a time must know how uncertain a revision's time is.
import { statedTimes } from "@keelson/archive";
import type { ClockJump } from "./headers.ts";
import { clockJumpMs, samplesMax, timeErrorMsMax } from "./limits.ts";

/** The revisions up to `revision` were first seen at `atMs`, and did not exist yet at `afterMs`. */
type Sample = { readonly revision: number; readonly atMs: number; readonly afterMs: number };

/** One answer of the store. */
export type Look = {
  readonly revision: number;
  readonly wallMs: number;
  readonly monoMs: number;
  /** A member without a leader may not have the newest revision. */
  readonly hasLeader: boolean;
};

export type RevisionTime = {
  readonly timeMs: number;
  /** Set if the shipper was not looking: the revision was made at some time between this one and `timeMs`. */
  readonly madeAfterMs: number | undefined;
};

export class ObservedTimes {
  /** In ascending order. */
  #samples: readonly Sample[] = [];
  #lastLook: Look | undefined;
  /** When the store was last seen to have nothing newer than the samples. */
  #currentAtMs = 0;
  #lastMs = 0;

  /** Returns the jump, if the wall clock has made one since the last look. */
  saw(look: Look): ClockJump | undefined {
    const { revision, wallMs } = look;
    const jump = this.#lastLook && jumpBetween(this.#lastLook, look);
    if (jump !== undefined) this.#currentAtMs += jump.toMs - jump.fromMs;
    if (revision > (this.#samples.at(-1)?.revision ?? 0)) {
      const kept = this.#samples.length < samplesMax ? this.#samples : halved(this.#samples);
      this.#samples = [...kept, { revision, atMs: wallMs, afterMs: this.#currentAtMs }];
    }
    this.#lastLook = look;
    if (look.hasLeader) this.#currentAtMs = wallMs;
    return jump;
  }

  /** A cause is the writer's claim, so it counts only between the last shipped time and the sample. */
  timesOf(
    revisions: readonly { readonly revision: number; readonly cause: Uint8Array }[],
    nowMs: number,
  ): readonly RevisionTime[] {
    const stated = statedTimes(revisions);
    let lastMs = this.#lastMs;
    let next = 0;
    return revisions.map(({ revision }, i) => {
      while ((this.#samples[next]?.revision ?? Infinity) < revision) next++;
      const { atMs: seenMs = nowMs, afterMs = 0 } = this.#samples[next] ?? {};
      const earliestMs = Math.floor(afterMs > 0 && lastMs > seenMs ? afterMs : Math.max(lastMs, afterMs));
      lastMs = Math.floor(Math.min(seenMs, Math.max(lastMs, stated[i]?.latestMs ?? seenMs)));
      const isVague = stated[i]?.ownMs === undefined && lastMs - earliestMs > timeErrorMsMax;
      return { timeMs: lastMs, madeAfterMs: isVague ? earliestMs : undefined };
    });
  }

  shipped(revision: number, timeMs: number): void {
    this.#samples = this.#samples.filter((sample) => sample.revision > revision);
    this.#lastMs = timeMs;
  }

  /**
   * The timeline goes on after `revision`, which was the newest at `timeMs`. If a later one was seen before that, the samples
   * are of a past that the store has lost, and the shipper knows no more than one that has just started.
   */
  resumed(revision: number, timeMs: number): void {
    this.shipped(revision, timeMs);
    if (this.#samples.every(({ atMs }) => atMs >= timeMs)) return;
    this.#samples = [];
    this.#currentAtMs = 0;
  }

  /** At the start of a timeline: the samples may be of another past. */
  restart(timeMs: number): void {
    this.#samples = [];
    this.#lastMs = timeMs;
  }
}

function jumpBetween(before: Look, now: Look): ClockJump | undefined {
  const expectedMs = Math.round(before.wallMs + now.monoMs - before.monoMs);
  if (Math.abs(now.wallMs - expectedMs) <= clockJumpMs) return undefined;
  return { revision: before.revision, fromMs: expectedMs, toMs: Math.round(now.wallMs) };
}

function halved(samples: readonly Sample[]): readonly Sample[] {
  return samples.flatMap((sample, i) => (i % 2 === 1 ? [{ ...sample, afterMs: samples[i - 1]?.afterMs ?? 0 }] : []));
}
