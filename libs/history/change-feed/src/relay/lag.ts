// How far a relay's stream is behind its source. A relay that is stuck reads nothing, so the source's revision is sampled
// on a connection of its own.
import { AppError } from "@keelson/base";
import type { Clock, Scope } from "@keelson/ports";
import { type FeedSource, firstEvent } from "../follow.ts";
import { lagSampleIntervalMs, lagSamplesMax } from "./limits.ts";

type Sample = { readonly revision: number; readonly atMs: number };

export class RelayLag {
  readonly #clock: Clock;
  /** The stream has every change up to this revision. */
  #reached = 0;
  #latest: Sample;
  /** When the source was first seen at revisions that the stream has not reached, oldest first. */
  #ahead: Sample[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#latest = { revision: 0, atMs: clock.monoMs() };
  }

  get revisions(): number {
    return Math.max(0, this.#latest.revision - this.#reached);
  }

  /** The age of the oldest revision that the stream lacks. While the source does not answer, its silence counts too. */
  get seconds(): number {
    const nowMs = this.#clock.monoMs();
    const oldest = this.#ahead.find(({ revision }) => revision > this.#reached);
    const isSilent = nowMs - this.#latest.atMs > 3 * lagSampleIntervalMs;
    return (nowMs - (oldest?.atMs ?? (isSilent ? this.#latest.atMs : nowMs))) / 1_000;
  }

  noteReached(revision: number): void {
    this.#reached = revision;
  }

  /** Takes the source's revision of this moment. */
  noteSource(revision: number): void {
    this.#latest = { revision, atMs: this.#clock.monoMs() };
    // A source that was restored can have a lower revision than before.
    this.#ahead = this.#ahead.filter((one) => one.revision > this.#reached && one.revision <= revision);
    if (this.#ahead.length >= lagSamplesMax) this.#ahead = this.#ahead.filter((_, i) => i % 2 === 0);
    if (revision > this.#reached) this.#ahead.push(this.#latest);
  }

  /** Asks the source for its revision whenever the relay has not heard of it for a while, until the scope stops. */
  async sample(source: FeedSource, scope: Scope): Promise<void> {
    while (!scope.stopped) {
      await scope.sleep(lagSampleIntervalMs);
      if (scope.stopped || this.#clock.monoMs() - this.#latest.atMs < lagSampleIntervalMs / 2) continue;
      try {
        const reset = await firstEvent(source, scope);
        if (reset !== undefined) this.noteSource(reset.revision);
      } catch (error) {
        // The relay itself reports a source that fails.
        if (!(error instanceof AppError)) throw error;
      }
    }
  }
}
