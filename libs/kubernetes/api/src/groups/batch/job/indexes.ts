// Sets of completion indexes in their text form, such as `0-2,5`.

export type Interval = readonly [first: number, last: number];

/** The intervals in increasing order, or upstream's error message. */
export function parseIndexes(text: string, completions: number): readonly Interval[] | string {
  const intervals: Interval[] = [];
  let last = -1;
  for (const interval of text === "" ? [] : text.split(",")) {
    const limits = interval.split("-");
    if (limits.length > 2)
      return `the fragment ${JSON.stringify(interval)} violates the requirement that an index interval can have at most two parts separated by '-'`;
    for (const limit of limits) {
      const quoted = JSON.stringify(limit);
      if (!/^\d{1,10}$/.test(limit)) return `cannot convert string to integer for index: ${quoted}`;
      const index = Number(limit);
      if (index >= completions) return `too large index: ${quoted}`;
      if (index <= last) return `non-increasing order, previous: ${last}, current: ${index}`;
      last = index;
    }
    intervals.push([Number(limits[0]), last]);
  }
  return intervals;
}

/** The lowest index that is in both sets. */
export function firstCommonIndex(a: readonly Interval[], b: readonly Interval[]): number | undefined {
  let reached = -1;
  for (const [first, last] of [...a, ...b].sort(([x], [y]) => x - y)) {
    if (first <= reached) return first;
    reached = last;
  }
  return undefined;
}
