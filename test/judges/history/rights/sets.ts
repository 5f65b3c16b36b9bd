// Operations on sets, which the TypeScript library of this project does not declare.

export function union<T>(a: Iterable<T>, b: Iterable<T>): Set<T> {
  return new Set([...a, ...b]);
}

export function without<T>(all: Iterable<T>, removed: ReadonlySet<T>): Set<T> {
  return new Set([...all].filter((item) => !removed.has(item)));
}

export function isSubset<T>(part: Iterable<T>, whole: ReadonlySet<T>): boolean {
  return [...part].every((item) => whole.has(item));
}
