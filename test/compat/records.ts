// Where the records of earlier releases are. README.md describes them.
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Of the address that the settings and certificates of a recorded machine name. */
export const releaseNetwork = "127.9.22";

/** The interfaces of the last release, less those that the changelog gives an upgrade step for. */
export const recordedSurface = join(import.meta.dirname, "surface.txt");

/** The folders with stored data. */
export function recordedData(): readonly string[] {
  return find("format-*/meaning.txt", "release-*/meaning.txt").map(dirname);
}

export function linesOf(path: string): readonly string[] {
  return readFileSync(path, "utf8")
    .split("\n")
    .filter((line) => line !== "");
}

function find(...patterns: readonly string[]): readonly string[] {
  return patterns.flatMap((pattern) => globSync(join(import.meta.dirname, pattern)).sort());
}
