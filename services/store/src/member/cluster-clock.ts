// Cluster time on this member. The leader's reading stamps proposals. It starts from the highest applied time when
// leadership begins, so time without a leader does not count against leases. On other members the reading follows the
// applied entries. It is an estimate there, good enough to report a lease's remaining TTL.
import { ClusterTime } from "@keelson/etcd";

export type ClusterClockOptions = {
  readonly monoMs: () => number;
  /** Cluster time of the newest entry applied. */
  readonly appliedMs: () => number;
};

export class ClusterClock {
  readonly #options: ClusterClockOptions;
  #time: ClusterTime;
  /** The Raft term that this member leads; undefined elsewhere. */
  #leads: number | undefined;

  constructor(options: ClusterClockOptions) {
    this.#options = options;
    this.#time = this.#fromApplied();
  }

  /** Whole milliseconds. */
  readonly now = (): number => this.#time.at(this.#options.monoMs());

  /** The time for an entry that the leader of `term` appends, possibly before its leadership was reported. */
  stamp(term: number): number {
    this.leadership(term);
    return this.now();
  }

  /** Call it after each applied batch. A new leader may still apply entries that are ahead of its clock. */
  applied(): void {
    if (this.#leads === undefined || this.#options.appliedMs() > this.now()) this.#time = this.#fromApplied();
  }

  /** Pass the term while this member leads. Resets the follower's estimate, which includes time without a leader. */
  leadership(term: number | undefined): void {
    if (term !== undefined && term !== this.#leads) this.#time = this.#fromApplied();
    this.#leads = term;
  }

  #fromApplied(): ClusterTime {
    return new ClusterTime(this.#options.appliedMs(), this.#options.monoMs());
  }
}
