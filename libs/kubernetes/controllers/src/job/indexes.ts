// Completion indexes of Indexed jobs, and their text form such as `0-2,5`.
import type { Pod } from "@keelson/api";

export const indexAnnotation = "batch.kubernetes.io/job-completion-index";

export function completionIndex(pod: Pod): number | undefined {
  const text = pod.metadata.annotations?.[indexAnnotation];
  return text !== undefined && /^\d+$/.test(text) ? Number(text) : undefined;
}

export type Interval = { readonly first: number; readonly last: number };

export function parseIntervals(text: string | undefined): readonly Interval[] {
  return (text ?? "").split(",").flatMap((part) => {
    const [first, last = first] = part.split("-").map(Number);
    return part === "" || first === undefined || last === undefined || !Number.isInteger(first)
      ? []
      : [{ first, last }];
  });
}

export function parseIndexes(text: string | undefined): ReadonlySet<number> {
  const indexes = new Set<number>();
  for (const { first, last } of parseIntervals(text))
    for (let index = first; index <= last; index++) indexes.add(index);
  return indexes;
}

export function formatIndexes(indexes: Iterable<number>): string {
  const sorted = [...new Set(indexes)].sort((a, b) => a - b);
  const parts: string[] = [];
  for (let i = 0; i < sorted.length;) {
    let end = i;
    while (end + 1 < sorted.length && (sorted[end + 1] as number) === (sorted[end] as number) + 1) end++;
    const [first, last] = [sorted[i] as number, sorted[end] as number];
    parts.push(first === last ? `${first}` : last === first + 1 ? `${first},${last}` : `${first}-${last}`);
    i = end + 1;
  }
  return parts.join(",");
}
