// What the shipped binaries need of a host, read from the binaries themselves.
import { readFileSync } from "node:fs";
import type { Architecture } from "@keelson/images";
import type { InstalledFile } from "./installed-files.ts";

export type LibraryVersions = {
  /** Such as `2.34`. */
  readonly glibc: string;
  /** The first release of GCC whose libstdc++ is new enough. */
  readonly gcc: number;
};

/** `e_machine` of an ELF header. */
const machines: Readonly<Record<Architecture, number>> = { amd64: 62, arm64: 183 };
/** The newest symbol version GLIBCXX_3.4.N of each release of GCC. */
const newestOfGcc = [
  [10, 28],
  [11, 29],
  [12, 30],
  [13, 32],
  [14, 33],
  [15, 34],
] as const;

/** Throws if a binary is for another architecture. */
export function libraryVersions(files: readonly InstalledFile[], architecture: Architecture): LibraryVersions {
  let [glibcMinor, glibcxxPatch] = [0, 0];
  for (const { path, source } of files.filter((file) => file.isProgram || file.path.endsWith(".node"))) {
    const bytes = readFileSync(source);
    if (bytes.toString("latin1", 1, 4) !== "ELF" || bytes.readUInt16LE(18) !== machines[architecture])
      throw new Error(`${path} is not a Linux binary for ${architecture}`);
    glibcMinor = Math.max(glibcMinor, newest(bytes, "GLIBC_2."));
    glibcxxPatch = Math.max(glibcxxPatch, newest(bytes, "GLIBCXX_3.4."));
  }
  const [gcc] = newestOfGcc.find(([, patch]) => patch >= glibcxxPatch) ?? [];
  if (gcc === undefined) throw new Error(`add the release of GCC that has GLIBCXX_3.4.${glibcxxPatch}`);
  return { glibc: `2.${glibcMinor}`, gcc };
}

/** The largest number after `prefix` among the symbol versions in a binary's string table. */
function newest(bytes: Buffer, prefix: string): number {
  const mark = `\0${prefix}`;
  let found = 0;
  for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1))
    found = Math.max(found, Number.parseInt(bytes.toString("latin1", at + mark.length, at + mark.length + 4), 10) || 0);
  return found;
}
