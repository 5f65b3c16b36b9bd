// The folder for KUBEBUILDER_ASSETS: shell scripts named etcd and kube-apiserver that become Keelson's programs, and a
// link to kubectl. Nothing is written to the installation, and suites may be using the folder while it is written again.
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import {
  accessSync,
  constants,
  lstatSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { memorySettings } from "@keelson/adapters/memory";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError, messageOf, shellWord } from "@keelson/base";
import { ensureBundles, mainOf, ownModulesFlag } from "@keelson/supervisor";

/** Keelson's program for each name that envtest looks for. */
const programs = { etcd: "store", "kube-apiserver": "envtest" } as const;
const header = "#!/bin/sh\n# Written by keelson envtest.\n";
const scriptBytesMax = 1024 * 1024;

/** Throws AppError `dir.unusable` if the folder cannot be written, and `cli.usage` if it holds other programs. */
export async function writeAssets(folder: string, kubectl: string | undefined): Promise<void> {
  try {
    makeIgnoredDirectory(folder, { mode: 0o777 });
    accessSync(folder, constants.W_OK);
  } catch (error) {
    throw new AppError("dir.unusable", `cannot write to ${folder}: ${messageOf(error)}`, { cause: error });
  }
  const foreign = Object.keys(programs).find((name) => isForeign(join(folder, name)));
  if (foreign !== undefined)
    throw new AppError(
      "cli.usage",
      `${join(folder, foreign)} was not written by keelson envtest; choose another --dir`,
    );
  await ensureBundles();
  const cache = join(folder, ".compile-cache");
  const scripts = Object.entries(programs).map(async ([name, program]) => ({
    name,
    script: await scriptOf(program, cache),
  }));
  for (const { name, script } of await Promise.all(scripts))
    replace(join(folder, name), (draft) => writeFileSync(draft, script, { mode: 0o755 }));
  const link = join(folder, "kubectl");
  // A kubectl that the user has copied there stays.
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === false) return;
  if (kubectl === undefined) rmSync(link, { force: true });
  else replace(link, (draft) => symlinkSync(kubectl, draft));
}

function isForeign(path: string): boolean {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (found === undefined) return false;
  return !found.isFile() || found.size > scriptBytesMax || !readFileSync(path, "utf8").startsWith(header);
}

/** Runs the program once, which also fills the compile cache. */
async function scriptOf(program: string, cache: string): Promise<string> {
  const args = [...memorySettings.envtest.nodeFlags, ownModulesFlag, mainOf(program)];
  const env = { NODE_COMPILE_CACHE: cache };
  const { stdout: help } = await promisify(execFile)(process.execPath, [...args, "--help"], { env });
  return `${header}# envtest reads the help before every start, so it is printed without starting Node.js.
if [ "$*" = --help ]; then printf %s ${shellWord(help)}; exit; fi
# The suite's settings for Node.js and OpenTelemetry are not meant for the control plane.
unset NODE_OPTIONS
export OTEL_SDK_DISABLED=true NODE_COMPILE_CACHE=${shellWord(cache)}
exec ${[process.execPath, ...args].map(shellWord).join(" ")} "$@"
`;
}

function replace(path: string, write: (draft: string) => void): void {
  const draft = `${path}.${randomUUID()}`;
  write(draft);
  renameSync(draft, path);
}
