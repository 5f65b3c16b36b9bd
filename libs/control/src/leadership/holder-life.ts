// Holds on to the lifeline of whoever the Lease names, and knows when that process has ended or beats no longer. The
// elector asks it before it waits for a lease to run out; the takeover itself is still decided by the Lease's resourceVersion.
import type { Clock, Lifelines } from "@keelson/ports";

/** A silence of `patienceMs` after it says that the holder does not lead any more. */
export type Beat = { readonly atMs: number; readonly patienceMs: number };

export class HolderLife {
  readonly #lifelines: Lifelines | undefined;
  readonly #clock: Clock;
  readonly #onNews: (isEnd: boolean) => void;
  /** The annotation that is followed. */
  #followed: string | undefined;
  #held: { close(): void } | undefined;
  #ended = false;
  #beat: Beat | undefined;

  /** `onNews` is called when the holder has ended, and at each of its beats. */
  constructor(lifelines: Lifelines | undefined, clock: Clock, onNews: (isEnd: boolean) => void) {
    this.#lifelines = lifelines;
    this.#clock = clock;
    this.#onNews = onNews;
  }

  /** True once the holder that the Lease names is proven dead. */
  get ended(): boolean {
    return this.#ended;
  }

  /** The last one; undefined: its beats are not heard. */
  get beat(): Beat | undefined {
    return this.#beat;
  }

  /** The lifeline that the Lease now names; undefined: none, or our own. */
  of(annotation: string | undefined): void {
    if (annotation === this.#followed) return;
    this.close();
    this.#followed = annotation;
    const [address = "", boot = "", network] = annotation?.split(" ") ?? [];
    if (address === "" || boot === "") return;
    const ended = (): void => {
      if (this.#followed !== annotation) return;
      this.#ended = true;
      this.#onNews(true);
    };
    this.#held = this.#lifelines?.follow({ address, boot, network }, ended, (patienceMs) => {
      if (this.#followed !== annotation) return;
      this.#beat = patienceMs === undefined ? undefined : { atMs: this.#clock.monoMs(), patienceMs };
      if (patienceMs !== undefined) this.#onNews(false);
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
