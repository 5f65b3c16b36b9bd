// The running Node.js binary and its shared libraries.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { must } from "@keelson/base";
import { directory, program, type TarEntry } from "../archive/tar.ts";

/** `addons`: the paths of native addons, whose shared libraries are included too. */
export function nodeRuntimeFiles(addons: readonly string[] = []): TarEntry[] {
  const ofNode = librariesOf(process.execPath);
  const find = (prefix: string): string =>
    must(
      ofNode.find((path) => basename(path).startsWith(prefix)),
      `Node.js loads ${prefix}`,
    );
  const loader = find("ld-");
  const ofAddons = addons.flatMap((addon) => librariesOf(`/${loader}`, addon));
  // An image has no ld.so.cache, so the loader would not find a library that this machine keeps elsewhere, as in /opt.
  const libcFolder = dirname(find("libc."));
  const sources = new Map(
    [...ofNode, ...ofAddons].sort().map((path) => [path === loader ? path : join(libcFolder, basename(path)), path]),
  );
  const folders = new Set([...sources.keys()].flatMap(parents));
  return [
    ...[...folders].sort().map((path) => directory(path)),
    ...[...sources].map(([path, source]) => program(path, readFileSync(`/${source}`))),
    directory("bin"),
    program("bin/node", readFileSync(process.execPath)),
  ];
}

/** Paths without the leading slash. The dynamic loader lists them, as it does for ldd. */
function librariesOf(executable: string, ...args: readonly string[]): readonly string[] {
  const list = execFileSync(executable, args, { env: { LD_TRACE_LOADED_OBJECTS: "1" }, encoding: "utf8" });
  return [...list.matchAll(/(?:^|=>)\s*\/(\S+) \(0x/gm)].map((match) => match[1] as string);
}

/** `lib`, `lib/x86_64-linux-gnu`. */
function parents(path: string): string[] {
  const parent = dirname(path);
  return parent === "." ? [] : [...parents(parent), parent];
}
