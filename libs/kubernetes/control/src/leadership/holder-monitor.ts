// Monitors the Lease holder's lifeline to detect that its process has exited or stopped sending heartbeats. The elector
// uses this to avoid waiting for the Lease to expire. The takeover itself is still guarded by the Lease's
// resourceVersion.
import type { Clock, Lifelines } from "@keelson/ports";
import { parseLifeline } from "./lifeline-annotation.ts";

/** A heartbeat. If no other follows within `patienceMs`, the holder is no longer acting as leader. */
export type Heartbeat = { readonly atMs: number; readonly patienceMs: number };

export class HolderMonitor {
  readonly #lifelines: Lifelines | undefined;
  readonly #clock: Clock;
  readonly #onChange: (isEnd: boolean) => void;
  /** The annotation that is followed. */
  #followed: string | undefined;
  #held: { close(): void } | undefined;
  #ended = false;
  #beat: Heartbeat | undefined;

  /** `onChange` is called on every heartbeat and when the holder's process exits. */
  constructor(lifelines: Lifelines | undefined, clock: Clock, onChange: (isEnd: boolean) => void) {
    this.#lifelines = lifelines;
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /** True once the Lease holder's process is known to have exited. */
  get ended(): boolean {
    return this.#ended;
  }

  /** The last heartbeat; undefined if none are being received. */
  get beat(): Heartbeat | undefined {
    return this.#beat;
  }

  /** Follows the lifeline in the Lease's annotation. Pass undefined if there is none or it is our own. */
  of(annotation: string | undefined): void {
    if (annotation === this.#followed) return;
    this.close();
    this.#followed = annotation;
    const lifeline = parseLifeline(annotation);
    if (lifeline === undefined) return;
    const ended = (): void => {
      if (this.#followed !== annotation) return;
      this.#ended = true;
      this.#onChange(true);
    };
    this.#held = this.#lifelines?.follow(lifeline, ended, (patienceMs) => {
      if (this.#followed !== annotation) return;
      this.#beat = patienceMs === undefined ? undefined : { atMs: this.#clock.monoMs(), patienceMs };
      if (patienceMs !== undefined) this.#onChange(false);
    });
  }

  close(): void {
    this.#held?.close();
    this.#held = undefined;
    this.#followed = undefined;
    this.#ended = false;
    this.#beat = undefined;
  }
}
