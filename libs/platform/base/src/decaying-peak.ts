// The largest recent value of a measurement, such as a latency. Unlike an average it remembers a burst, and it halves with time.

export class DecayingPeak {
  readonly #halfLifeMs: number;
  #value = 0;
  #atMs = 0;

  constructor(halfLifeMs: number) {
    this.#halfLifeMs = halfLifeMs;
  }

  at(nowMs: number): number {
    return this.#value === 0 ? 0 : this.#value * 0.5 ** ((nowMs - this.#atMs) / this.#halfLifeMs);
  }

  record(value: number, nowMs: number): void {
    this.#value = Math.max(value, this.at(nowMs));
    this.#atMs = nowMs;
  }
}
