// Stages a Debian package in a directory for dpkg-deb: the files at their installed paths, and the metadata in DEBIAN/.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  chmodSync,
  constants,
  copyFileSync,
  globSync,
  mkdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { memorySettingsOfService } from "@keelson/adapters/memory";
import { type Architecture, architectureHere } from "@keelson/images";
import { packagedFolder, packagedUnit, packagedUnitText } from "@keelson/machine";
import { libraryVersions } from "../binaries.ts";
import {
  checkout,
  installedCommands,
  installedFiles,
  installedHooks,
  installedNode,
  nodeFolder,
} from "../installed-files.ts";
import { changelog, control, copyright } from "./descriptions.ts";

export type PackageVersion = { readonly version: string; readonly date: Date; readonly architecture: Architecture };

/** Files that are installed unchanged, and the maintainer scripts. */
const ready = join(import.meta.dirname, "files");
const shells = {
  bash: "usr/share/bash-completion/completions/keelson",
  zsh: "usr/share/zsh/vendor-completions/_keelson",
  fish: "usr/share/fish/vendor_completions.d/keelson.fish",
} as const;
const manual = "usr/share/man/man1";
const documents = "usr/share/doc/keelson";

export function stagePackage(folder: string, { version, date, architecture }: PackageVersion): void {
  const paths: string[] = [];
  const place = (path: string, mode: number, put: (target: string) => void): void => {
    const target = join(folder, path);
    makeFolder(folder, dirname(path));
    put(target);
    chmodSync(target, mode);
    // A copy of an empty file may keep the date of the original.
    utimesSync(target, date, date);
    paths.push(path);
  };
  const write = (path: string, content: string | Uint8Array, mode = 0o644): void =>
    place(path, mode, (target) => writeFileSync(target, content));
  const copy = (path: string, source: string, mode = 0o644): void =>
    place(path, mode, (target) => copyFileSync(source, target, constants.COPYFILE_FICLONE));

  const home = packagedFolder.slice(1);
  const files = installedFiles(architecture);
  for (const { path, source, isProgram } of files) copy(join(home, path), source, isProgram ? 0o755 : 0o644);
  const commands = installedCommands();
  for (const [name, script] of Object.entries(commands)) write(`usr/bin/${name}`, starter(script), 0o755);

  write(packagedUnit.slice(1), packagedUnitText);
  for (const path of globSync("{etc,usr}/**/*", { cwd: ready }).sort())
    if (statSync(join(ready, path)).isFile()) copy(path, join(ready, path));
  const isRunnable = architecture === architectureHere();
  const start = isRunnable ? join(folder, home, installedNode) : process.execPath;
  const main = join(isRunnable ? join(folder, home) : checkout, commands["keelson"] ?? "");
  for (const [shell, path] of Object.entries(shells))
    write(path, execFileSync(start, [main, "completion", shell], { encoding: "utf8" }));

  const page = readFileSync(join(ready, "keelson.1"), "utf8").replace("VERSION", version);
  write(`${manual}/keelson.1.gz`, packed(page));
  for (const name of Object.keys(commands))
    if (name !== "keelson") write(`${manual}/${name}.1.gz`, packed(".so man1/keelson.1\n"));
  write(`${documents}/changelog.gz`, packed(changelog(version, date)));
  write(`${documents}/copyright`, copyright(date, architecture));
  write(`${documents}/node-license.gz`, packed(readFileSync(join(nodeFolder(architecture), "LICENSE"), "utf8")));

  const installed = paths.sort();
  const kibibytes = installed.reduce((sum, path) => sum + Math.ceil(statSync(join(folder, path)).size / 1_024), 0);
  const sums = installed
    .filter((path) => !path.startsWith("etc/"))
    .map(
      (path) =>
        `${createHash("md5")
          .update(readFileSync(join(folder, path)))
          .digest("hex")}  ${path}\n`,
    );
  const settings = installed.filter((path) => path.startsWith("etc/")).map((path) => `/${path}\n`);
  write(
    "DEBIAN/control",
    control({ version, architecture, kibibytes, libraries: libraryVersions(files, architecture) }),
  );
  write("DEBIAN/md5sums", sums.join(""));
  write("DEBIAN/conffiles", settings.join(""));
  for (const script of ["postinst", "prerm", "postrm"]) copy(`DEBIAN/${script}`, join(ready, "dpkg", script), 0o755);
}

/** A launcher script. It locates its own directory, so it also works under another root. */
function starter(script: string): string {
  return `#!/bin/sh
home=$(readlink -f "$0")
home=\${home%/bin/*}/lib/keelson
${memoryExports(script)}exec "$home/${installedNode}" "--import=$home/${installedHooks}" "$home/${script}" "$@"
`;
}

/** Returns the shell commands that give a service its memory settings. The user's own variables take precedence. */
function memoryExports(script: string): string {
  const [, service = "cli"] = /\bservices\/([a-z-]+)\//.exec(script) ?? [];
  if (service === "cli") return "";
  const { nodeFlags, env } = memorySettingsOfService(service);
  const variables = Object.entries(env).map(([name, value]) => `${name}="\${${name}-${value}}"`);
  return `export NODE_OPTIONS="${nodeFlags.join(" ")} \${NODE_OPTIONS-}" ${variables.join(" ")}\n`;
}

function packed(text: string): Uint8Array {
  return gzipSync(text, { level: 9 });
}

/** Sets the mode explicitly, regardless of the builder's umask. */
function makeFolder(root: string, path: string): void {
  if (path === ".") return chmodSync(root, 0o755);
  makeFolder(root, dirname(path));
  mkdirSync(join(root, path), { recursive: true });
  chmodSync(join(root, path), 0o755);
}
