// Maps stack traces of bundled programs (libs/installer/supervisor/src/bundles) to the sources. Node would load a source map at
// every start; here only the first logged error pays for it.
import { dirname, join } from "node:path";
import { tryParseJson } from "@keelson/base";
import { tryReadText } from "../node/text-file.ts";

/**
 * A file next to each bundle, with two numbers per line of the bundle: the source file, counted from one, and the line
 * in it.
 */
export type SourceLines = {
  /** Paths from the bundle's folder. */
  readonly sources: readonly string[];
  readonly lines: readonly number[];
};

const tables = new Map<string, SourceLines | undefined>();
const place = /(?:file:\/\/)?(\/[^():]+\.mjs):(\d+):\d+/g;

/** Replaces the bundle locations in a stack trace with source locations. */
export function namingSources(stack: string | undefined): string | undefined {
  return stack?.replaceAll(place, (bundled, file: string, line: string) => sourceOf(file, Number(line)) ?? bundled);
}

function sourceOf(file: string, line: number): string | undefined {
  if (!tables.has(file)) tables.set(file, tryParseJson(tryReadText(`${file}.lines`)) as SourceLines | undefined);
  const table = tables.get(file);
  const at = 2 * (line - 1);
  const source = table?.sources[(table.lines[at] ?? 0) - 1];
  return source === undefined ? undefined : `${join(dirname(file), source)}:${table?.lines[at + 1]}`;
}
