// Stacks of a bundled program (libs/supervisor/src/bundles) name the sources. Node would read a source map for this at every start;
// here only the first error that is written down costs time.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Stands beside a bundle. For each of its lines two numbers: which of the sources it came from, counted from one, and the line there. */
export type SourceLines = {
  /** Paths from the bundle's folder. */
  readonly sources: readonly string[];
  readonly lines: readonly number[];
};

const tables = new Map<string, SourceLines | undefined>();
const place = /(?:file:\/\/)?(\/[^():]+\.mjs):(\d+):\d+/g;

/** A stack with the places in bundles replaced by those in their sources. */
export function namingSources(stack: string | undefined): string | undefined {
  return stack?.replaceAll(place, (bundled, file: string, line: string) => sourceOf(file, Number(line)) ?? bundled);
}

function sourceOf(file: string, line: number): string | undefined {
  if (!tables.has(file)) tables.set(file, readTable(file));
  const table = tables.get(file);
  const at = 2 * (line - 1);
  const source = table?.sources[(table.lines[at] ?? 0) - 1];
  return source === undefined ? undefined : `${join(dirname(file), source)}:${table?.lines[at + 1]}`;
}

function readTable(file: string): SourceLines | undefined {
  try {
    return JSON.parse(readFileSync(`${file}.lines`, "utf8")) as SourceLines;
  } catch {
    return undefined; // no bundle of ours
  }
}
