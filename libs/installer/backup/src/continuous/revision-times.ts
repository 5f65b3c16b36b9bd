// Gives revisions a time. The store records none, so it is the time in a revision's cause, which the history commands
// show too, or else when the shipper first saw the revision.
import { causeTimeMs } from "@keelson/archive";
import { samplesMax } from "./limits.ts";

export class RevisionTimes {
  /** The store's revision and when it was seen, in ascending order. */
  #samples: readonly { readonly revision: number; readonly atMs: number }[] = [];
  #lastMs = 0;

  saw(revision: number, atMs: number): void {
    if (revision <= (this.#samples.at(-1)?.revision ?? 0)) return;
    const kept = this.#samples.length < samplesMax ? this.#samples : this.#samples.filter((_, i) => i % 2 === 1);
    this.#samples = [...kept, { revision, atMs }];
  }

  /** A cause is the writer's claim, so it counts only between the last shipped time and the sample. */
  timesOf(revisions: readonly { readonly revision: number; readonly cause: Uint8Array }[], nowMs: number): number[] {
    let lastMs = this.#lastMs;
    let next = 0;
    return revisions.map(({ revision, cause }) => {
      while ((this.#samples[next]?.revision ?? Infinity) < revision) next++;
      const seenMs = this.#samples[next]?.atMs ?? nowMs;
      lastMs = Math.floor(Math.min(seenMs, Math.max(lastMs, causeTimeMs(cause) ?? seenMs)));
      return lastMs;
    });
  }

  shipped(revision: number, timeMs: number): void {
    this.#samples = this.#samples.filter((sample) => sample.revision > revision);
    this.#lastMs = timeMs;
  }
}
