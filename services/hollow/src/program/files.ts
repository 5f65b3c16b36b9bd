// The files of a simulated container: only those that were written to it, in memory.
import { emptyBytes, joinPaths } from "@keelson/base";
import { fileBytesPerContainerMax, filesPerContainerMax } from "../limits.ts";
import type { ProgramWorld } from "./program.ts";

type Files = ProgramWorld["files"];

/** The working directory is always the root. */
export function absolutePath(path: string): string {
  return joinPaths("/", path);
}

export function readFile(files: Files, path: string): Uint8Array | undefined {
  return path.endsWith("/") ? undefined : files.get(absolutePath(path));
}

/** False if the container has no room for the file. */
export function writeFile(files: Files, path: string, contents: Uint8Array): boolean {
  return path === "/dev/null" || store(files, absolutePath(path), contents);
}

export function makeDirectory(files: Files, path: string): boolean {
  return store(files, directoryKey(path), emptyBytes);
}

/** The image's directories are not known, so a path that ends with a slash is taken to be one. */
export function isDirectory(files: Files, path: string): boolean {
  return path.endsWith("/") || ["/", "/tmp"].includes(absolutePath(path)) || keysBelow(files, path).length > 0;
}

/** The keys of a directory and of everything in it, sorted. */
export function keysBelow(files: Files, path: string): readonly string[] {
  const prefix = directoryKey(path);
  return [...files.keys()].filter((key) => key.startsWith(prefix)).sort();
}

export function removeAll(files: Files, path: string): void {
  for (const key of [absolutePath(path), ...keysBelow(files, path)]) files.delete(key);
}

export function directoryKey(path: string): string {
  return absolutePath(path).replace(/\/?$/, "/");
}

function store(files: Files, key: string, contents: Uint8Array): boolean {
  if (!files.has(key) && files.size >= filesPerContainerMax) return false;
  let bytes = contents.length;
  for (const [other, { length }] of files) if (other !== key) bytes += length;
  if (bytes > fileBytesPerContainerMax) return false;
  files.set(key, contents);
  return true;
}
