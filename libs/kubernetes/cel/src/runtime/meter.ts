// Counts the cost of one evaluation, in Kubernetes' units, and stops it at the limit.

export class OverBudget extends Error {}

/** Elementary steps that are worth one unit of cost. */
const stepsPerUnit = 100;

export class Meter {
  readonly #max: number;
  #cost = 0;
  #steps = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** Kubernetes' cost, unless the work that it leaves out is worth more. */
  get spent(): number {
    return Math.max(this.#cost, Math.trunc(this.#steps / stepsPerUnit));
  }

  spend(cost: number): void {
    this.#cost += cost;
    if (this.#cost > this.#max) stop();
  }

  /**
   * Counts work that Kubernetes' cost model treats as constant, such as copying a list or comparing nested values.
   * Without this, an expression within the limit could run for minutes.
   */
  work(steps: number): void {
    this.#steps += steps;
    if (this.#steps > (this.#max + 1) * stepsPerUnit) stop();
  }
}

function stop(): never {
  throw new OverBudget("operation cancelled: actual cost limit exceeded");
}
