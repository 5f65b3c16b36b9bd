// Lets cached objects share their equal parts. The pods of one workload differ in little but their names, and so do two
// versions of one pod. Sharing saves most of their memory, and the discarded copies die young, which is cheapest.

/**
 * Replaces the parts of `value` that equal those of `like` by the latter, and returns `like` if all do. Although this
 * writes to `value`, its JSON stays the same, apart from the order of fields.
 */
export function shareWith<T>(value: T, like: unknown): T {
  if (value === like) return like as T; // equal strings may be separate copies
  if (typeof value !== "object" || typeof like !== "object" || value === null || like === null) return value;
  if (Array.isArray(value)) return (Array.isArray(like) ? shareItems(value, like) : value) as T;
  if (Array.isArray(like)) return value;
  const own = value as Record<string, unknown>;
  const other = like as Record<string, unknown>;
  let count = 0;
  let isEqual = true;
  for (const field in own) {
    count++;
    if (Object.hasOwn(other, field)) {
      const theirs = other[field];
      const part = shareWith(own[field], theirs);
      if (part === theirs) own[field] = part;
      else isEqual = false;
    } else isEqual = false;
  }
  return isEqual && count === Object.keys(other).length ? (like as T) : value;
}

/** Lists have a loop of their own, because going through their keys makes a string of every index. */
function shareItems(own: unknown[], other: readonly unknown[]): readonly unknown[] {
  let isEqual = own.length === other.length;
  for (let at = 0; at < own.length && at < other.length; at++) {
    const part = shareWith(own[at], other[at]);
    if (part === other[at]) own[at] = part;
    else isEqual = false;
  }
  return isEqual ? other : own;
}
