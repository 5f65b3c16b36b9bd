// Lets cached objects share their equal parts. The pods of one workload differ in little but their names, and so do two
// versions of one pod. Sharing saves most of their memory, and the discarded copies die young, which is cheapest.

/**
 * Replaces the parts of `value` that equal those of `like` by the latter, and returns `like` if all do. Although this
 * writes to `value`, its JSON stays the same, apart from the order of fields.
 */
export function shareWith<T>(value: T, like: unknown): T {
  if (value === like) return like as T; // equal strings may be separate copies
  if (typeof value !== "object" || typeof like !== "object" || value === null || like === null) return value;
  if (Array.isArray(value) !== Array.isArray(like)) return value;
  const [own, other] = [value as Record<string, unknown>, like as Record<string, unknown>];
  const fields = Object.keys(own);
  let isEqual = true;
  for (const field of fields) {
    if (Object.hasOwn(other, field)) {
      const theirs = other[field];
      const part = shareWith(own[field], theirs);
      if (part === theirs) own[field] = part;
      else isEqual = false;
    } else isEqual = false;
  }
  return isEqual && fields.length === Object.keys(other).length ? (like as T) : value;
}
