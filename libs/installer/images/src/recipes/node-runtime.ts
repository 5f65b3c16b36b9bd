// The running Node.js binary and its shared libraries, at the same paths as on this machine.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { directory, program, type TarEntry } from "../archive/tar.ts";

export function nodeRuntimeFiles(): TarEntry[] {
  const libraries = librariesOf(process.execPath);
  const folders = new Set(libraries.flatMap(parents));
  return [
    ...[...folders].sort().map((path) => directory(path)),
    ...libraries.map((path) => program(path, readFileSync(`/${path}`))),
    directory("bin"),
    program("bin/node", readFileSync(process.execPath)),
  ];
}

/** Paths without the leading slash. The dynamic loader lists them, as it does for ldd. */
function librariesOf(path: string): readonly string[] {
  const list = execFileSync(path, { env: { LD_TRACE_LOADED_OBJECTS: "1" }, encoding: "utf8" });
  return [...list.matchAll(/(?:^|=>)\s*\/(\S+) \(0x/gm)].map((match) => match[1] as string).sort();
}

/** `lib`, `lib/x86_64-linux-gnu`. */
function parents(path: string): string[] {
  const parent = dirname(path);
  return parent === "." ? [] : [...parents(parent), parent];
}
