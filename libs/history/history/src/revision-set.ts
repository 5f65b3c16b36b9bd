// A set of revisions, such as those at which a user had a permission.
import { firstPassing } from "@keelson/base";

/** `from` is included and `until` is not. `until` is Infinity for a period that has not ended. */
export type Period = { readonly from: number; readonly until: number };

export class RevisionSet {
  static readonly none = new RevisionSet([]);
  static readonly all = RevisionSet.from(0);

  /** In order. No two overlap or touch. */
  readonly periods: readonly Period[];

  /** The union of periods, which may be in any order. */
  static of(periods: Iterable<Period>): RevisionSet {
    const merged: Period[] = [];
    for (const { from, until } of [...periods].sort((a, b) => a.from - b.from)) {
      const last = merged.at(-1);
      if (from >= until) continue;
      if (last === undefined || last.until < from) merged.push({ from, until });
      else merged[merged.length - 1] = { from: last.from, until: Math.max(last.until, until) };
    }
    return new RevisionSet(merged);
  }

  /** This revision and all later ones; none for Infinity. */
  static from(revision: number): RevisionSet {
    return RevisionSet.of([{ from: revision, until: Infinity }]);
  }

  static union(sets: readonly RevisionSet[]): RevisionSet {
    return RevisionSet.of(sets.flatMap(({ periods }) => periods));
  }

  private constructor(periods: readonly Period[]) {
    this.periods = periods;
  }

  get isEmpty(): boolean {
    return this.periods.length === 0;
  }

  /** The revision from which on the set has all of them; Infinity if its last period has ended. */
  get since(): number {
    const last = this.periods.at(-1);
    return last?.until === Infinity ? last.from : Infinity;
  }

  has(revision: number): boolean {
    return this.covers({ from: revision, until: revision + 1 });
  }

  covers({ from, until }: Period): boolean {
    const period = this.periods[this.#firstEndingAfter(from)];
    return period !== undefined && period.from <= from && until <= period.until;
  }

  intersect(other: RevisionSet): RevisionSet {
    const shared: Period[] = [];
    for (const { from, until } of other.periods)
      for (let at = this.#firstEndingAfter(from); at < this.periods.length; at++) {
        const own = this.periods[at] as Period;
        if (own.from >= until) break;
        shared.push({ from: Math.max(from, own.from), until: Math.min(until, own.until) });
      }
    return new RevisionSet(shared);
  }

  without({ from, until }: Period): RevisionSet {
    return this.intersect(
      RevisionSet.of([
        { from: 0, until: from },
        { from: until, until: Infinity },
      ]),
    );
  }

  /** The position of the first period that has this revision or a later one. */
  #firstEndingAfter(revision: number): number {
    return firstPassing(0, this.periods.length, (at) => (this.periods[at] as Period).until > revision);
  }
}
