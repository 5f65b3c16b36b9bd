// Keeps the messages of other stores on the same subjects away from a follower. The cluster ID cannot do that, because
// it follows from the members' flags. Invariant: the bus never says which lineage is ours. Only the repair source does,
// and no message is admitted until it has.
import { backoffMs } from "@keelson/base";
import type { EventLogLimits } from "./limits.ts";

export class LineageFilter {
  readonly #limits: EventLogLimits;
  #lineage: string | undefined;
  #hasAdmitted = false;
  #isInDoubt = true;
  #questions = 0;
  #dueAt = 0;

  constructor(limits: EventLogLimits) {
    this.#limits = limits;
  }

  /** A message of another lineage raises a doubt, since our own store has a new one after a restore. */
  admits(lineage = ""): boolean {
    if (lineage === this.#lineage) this.#hasAdmitted = true;
    else this.#isInDoubt = true;
    return lineage === this.#lineage;
  }

  /** Returns true if the repair source is to be asked now. */
  takeQuestion(now: number): boolean {
    if (!this.#isInDoubt || now < this.#dueAt) return false;
    this.#isInDoubt = false;
    this.#dueAt = now + backoffMs(++this.#questions, this.#limits.repairBackoffMinMs, this.#limits.crossCheckMs);
    return true;
  }

  /** Takes the repair source's answer. Returns true if messages of another lineage were admitted before. */
  answered(lineage: string): boolean {
    if (lineage === this.#lineage) return false;
    const hadAdmitted = this.#hasAdmitted;
    this.#lineage = lineage;
    this.#hasAdmitted = false;
    this.#questions = 0;
    return hadAdmitted;
  }
}
