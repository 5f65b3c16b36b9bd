// Finds what a misspelt name was meant to be.

/** No name in a cluster is longer. */
const nameLengthMax = 253;
/** From this length on, two edits are still taken for a typing error. */
const longNameLengthMin = 12;

/** The most similar candidate, if it is at most one edit in three characters away. Letter case is no edit. */
export function closest(name: string, candidates: Iterable<string>): string | undefined {
  return closestWithin(name, candidates, Math.min(3, Math.ceil(name.length / 3)));
}

/** Like `closest`, but strict enough to reject `name` for it: two real names are rarely this similar. */
export function mistypedName(name: string, candidates: Iterable<string>): string | undefined {
  return closestWithin(name, candidates, name.length < longNameLengthMin ? 1 : 2);
}

function closestWithin(name: string, candidates: Iterable<string>, editsAllowed: number): string | undefined {
  if (name.length > nameLengthMax) return undefined;
  let best: string | undefined;
  let editsMax = editsAllowed;
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - name.length) > editsMax) continue;
    const edits = editDistance(name.toLowerCase(), candidate.toLowerCase());
    if (edits <= editsMax) [best, editsMax] = [candidate, edits - 1];
  }
  return best;
}

/** Insertions, deletions, substitutions, and swaps of neighbours. */
function editDistance(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  const at = (i: number, j: number): number => rows[i]?.[j] ?? Number.POSITIVE_INFINITY;
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    rows.push(row);
    for (let j = 1; j <= b.length; j++) {
      const substitution = at(i - 1, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swap = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1] ? at(i - 2, j - 2) + 1 : Number.POSITIVE_INFINITY;
      row.push(Math.min(substitution, swap, at(i - 1, j) + 1, at(i, j - 1) + 1));
    }
  }
  return at(a.length, b.length);
}
