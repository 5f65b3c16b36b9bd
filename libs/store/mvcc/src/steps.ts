// Work whose size depends on the data is written as a generator that yields between bounded steps. The member's event
// loop runs between two steps, so no request, however large, keeps it from heartbeats and other requests.

/** Work that pauses at each `yield`, and returns its result at the end. */
export type Steps<Result = void> = Generator<void, Result, void>;

/** How much one step may do. It ends when either is reached. */
export interface StepSize {
  readonly rows: number;
  readonly bytes: number;
}

/** Counts the work of the current step. */
export class StepMeter {
  readonly #size: StepSize;
  #rows = 0;
  #bytes = 0;
  readonly #mustPause: (() => boolean) | undefined;

  /** A step also ends as soon as `mustPause` is true. */
  constructor(size: StepSize, mustPause?: () => boolean) {
    this.#mustPause = mustPause;
    this.#size = size;
  }

  /** Adds work that was done. Returns true if that fills the step, and then starts counting the next one. */
  add(rows: number, bytes = 0): boolean {
    this.#rows += rows;
    this.#bytes += bytes;
    if (this.#rows < this.#size.rows && this.#bytes < this.#size.bytes && this.#mustPause?.() !== true) return false;
    this.#rows = 0;
    this.#bytes = 0;
    return true;
  }
}
