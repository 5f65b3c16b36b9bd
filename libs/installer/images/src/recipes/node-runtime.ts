// The running Node.js binary and its shared libraries, at the same paths as on this machine.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { must } from "@keelson/base";
import { directory, program, type TarEntry } from "../archive/tar.ts";

/** `addons`: the paths of native addons, whose shared libraries are included too. */
export function nodeRuntimeFiles(addons: readonly string[] = []): TarEntry[] {
  const ofNode = librariesOf(process.execPath);
  const loader = ofNode.find((path) => basename(path).startsWith("ld-"));
  const ofAddons = addons.flatMap((addon) => librariesOf(`/${must(loader, "Node.js has a dynamic loader")}`, addon));
  const libraries = [...new Set([...ofNode, ...ofAddons])].sort();
  const folders = new Set(libraries.flatMap(parents));
  return [
    ...[...folders].sort().map((path) => directory(path)),
    ...libraries.map((path) => program(path, readFileSync(`/${path}`))),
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
