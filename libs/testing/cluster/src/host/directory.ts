// The private temporary directory of a test cluster, which holds its credentials and its log.
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { AppError, messageOf } from "@keelson/base";

export type Directory = { readonly path: string; readonly remove: () => void };

/** It is also removed when this process is killed: a shell waits for the end of a pipe, in a process group of its own. */
export function createDirectory(): Directory {
  const path = makeIn(resolve(tmpdir()));
  // On Windows, /bin/sh is in a folder that any user may create.
  if (process.platform === "win32") return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
  const cleaner = spawn("/bin/sh", ["-c", 'read -r _; exec rm -rf -- "$1"', "keelson-test-cluster", path], {
    stdio: ["pipe", "ignore", "ignore"],
    detached: true,
  });
  cleaner.once("error", () => undefined); // an image without a shell has only `remove`
  return {
    path,
    remove: () => {
      rmSync(path, { recursive: true, force: true });
      if (cleaner.pid !== undefined) cleaner.kill("SIGKILL");
    },
  };
}

function makeIn(root: string): string {
  try {
    return mkdtempSync(join(root, "keelson-test-cluster-"));
  } catch (cause) {
    throw new AppError("test-cluster.start", `cannot create a directory in ${root}: ${messageOf(cause)}`, { cause });
  }
}
