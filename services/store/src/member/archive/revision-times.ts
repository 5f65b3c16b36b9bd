// When a revision was made. The log has no wall time, so it is what the revision's cause says, or else when this member
// applied it. Causes are untrusted: a time is never in the future, and never before that of an earlier revision.
import { type LogRow, statedTimes } from "@keelson/archive";
import { Deque } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { stepRevisionsMax, timeSampleMs, timeSamplesMax } from "./limits.ts";

type Sample = { readonly revision: number; readonly timeMs: number };

type Unstamped<Keys> = Pick<LogRow, "revision" | "cause"> & { readonly keys: Keys };
type Stamped<Keys> = Unstamped<Keys> & Pick<LogRow, "timeMs">;

export class RevisionTimes {
  readonly #clock: Clock;
  /** Each says when the revisions after its own began to be applied. */
  readonly #samples = new Deque<Sample>();
  #revision: number;
  #sampledMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, revision: number) {
    this.#clock = clock;
    this.#revision = revision;
    this.#samples.pushBack({ revision: 0, timeMs: clock.wallMs() });
  }

  /** Call it after each applied batch. */
  applied(revision: number): void {
    if (revision === this.#revision) return;
    const monoMs = this.#clock.monoMs();
    if (monoMs - this.#sampledMs >= timeSampleMs) {
      this.#sampledMs = monoMs;
      this.#samples.pushBack({ revision: this.#revision, timeMs: this.#clock.wallMs() });
      if (this.#samples.size > timeSamplesMax) this.#samples.popFront();
    }
    this.#revision = revision;
  }

  /** Gives ascending revisions their times, none before `earliestMs`. Forgets those of earlier revisions. */
  stamp<Keys>(revisions: readonly Unstamped<Keys>[], earliestMs: number): Stamped<Keys>[] {
    const stated = statedTimes(revisions);
    const nowMs = this.#clock.wallMs();
    let timeMs = earliestMs;
    return revisions.map((one, i) => {
      // A revision may have been applied long after it was made, but not made after the next one.
      const madeMs = stated[i]?.ownMs ?? Math.min(this.#appliedMs(one.revision), stated[i]?.latestMs ?? nowMs);
      timeMs = Math.floor(Math.min(Math.max(madeMs, timeMs), nowMs));
      return { revision: one.revision, timeMs, cause: one.cause, keys: one.keys };
    });
  }

  /** As `stamp`, but it reads only a step's revisions ahead. */
  *stampInSteps<Keys>(revisions: Iterable<Unstamped<Keys>>, earliestMs: number): Generator<Stamped<Keys>, void> {
    let step: Unstamped<Keys>[] = [];
    let lastMs = earliestMs;
    for (const revision of revisions) {
      if (step.push(revision) < stepRevisionsMax) continue;
      const stamped = this.stamp(step, lastMs);
      yield* stamped;
      lastMs = stamped.at(-1)?.timeMs ?? lastMs;
      step = [];
    }
    yield* this.stamp(step, lastMs);
  }

  #appliedMs(revision: number): number {
    while (this.#samples.size > 1 && this.#samples.at(1).revision < revision) this.#samples.popFront();
    return this.#samples.at(0).timeMs;
  }
}
