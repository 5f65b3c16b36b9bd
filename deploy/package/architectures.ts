// The modules that npm installs only for one architecture: Node.js and native addons. Those of another architecture are
// downloaded as package-lock.json pins them, so that one machine can build the packages of all.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Architecture } from "@keelson/images";

export const checkout = resolve(import.meta.dirname, "../..");

export type LockedModule = {
  readonly version: string;
  readonly integrity?: string;
  readonly license?: string;
  readonly cpu?: string | readonly string[];
  readonly os?: string | readonly string[];
  readonly libc?: readonly string[];
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
};

/** By folder, relative to the checkout. */
export const lockedModules: ReadonlyMap<string, LockedModule> = new Map(
  Object.entries(
    (
      JSON.parse(readFileSync(join(checkout, "package-lock.json"), "utf8")) as {
        packages: Record<string, LockedModule>;
      }
    ).packages,
  ),
);

/** npm's name for it. */
export function cpuOf(architecture: Architecture): string {
  return architecture === "amd64" ? "x64" : architecture;
}

export function isFor(architecture: Architecture, { cpu, os, libc }: LockedModule): boolean {
  const allows = (list: LockedModule["cpu"], wanted: string): boolean => [list ?? wanted].flat().includes(wanted);
  return allows(cpu, cpuOf(architecture)) && allows(os, "linux") && allows(libc, "glibc");
}

export function moduleName(folder: string): string {
  return folder.split("node_modules/").at(-1) ?? folder;
}

/** The directory with the files of a module in the lock file. */
export function sourceOf(folder: string): string {
  if (existsSync(join(checkout, folder, "package.json"))) return join(checkout, folder);
  const { cpu, integrity, version } = lockedModules.get(folder) ?? {};
  if (cpu === undefined || [cpu].flat().includes(process.arch))
    throw new Error(`${folder} is missing: run npm install`);
  const cache = join(checkout, ".cache/other-architectures");
  const target = join(cache, `${moduleName(folder).replace("/", "+")}@${version}`);
  if (existsSync(target)) return target;
  mkdirSync(cache, { recursive: true });
  const draft = mkdtempSync(join(cache, "download-"));
  try {
    // Under `npm pack`, this npm inherits that command's destination through the environment.
    const words = ["pack", "--silent", "--pack-destination", draft, `${moduleName(folder)}@${version}`];
    const tarball = join(draft, execFileSync("npm", words, { cwd: draft, encoding: "utf8" }).trim());
    if (`sha512-${createHash("sha512").update(readFileSync(tarball)).digest("base64")}` !== integrity)
      throw new Error(`the download of ${folder} differs from package-lock.json`);
    mkdirSync(join(draft, "module"));
    execFileSync("tar", ["-xzf", tarball, "-C", join(draft, "module"), "--strip-components=1", "--no-same-owner"]);
    renameSync(join(draft, "module"), target);
    return target;
  } finally {
    rmSync(draft, { recursive: true });
  }
}
