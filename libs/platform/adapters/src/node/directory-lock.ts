// Ensures one process per data directory, with two locks that the kernel releases however the process ends. A listening
// Unix socket excludes processes in this network namespace, on any filesystem; its name is derived from the directory's
// real path, because socket paths are limited to about 100 bytes. A flock on the file `lock` also excludes other
// containers. Windows has only the first lock, as a named pipe. macOS has only the second, because its sockets are files
// that outlive their process.
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { closeSync, constants, openSync, realpathSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { AppError, messageOf } from "@keelson/base";
import { makeDirectories } from "./directories.ts";

/** Takes the lock until the process ends. Rejects with AppError `dir.locked` when another process holds it. */
export async function lockDirectory(directory: string): Promise<void> {
  try {
    makeDirectories(directory);
  } catch (error) {
    throw new AppError("dir.unusable", `cannot make the data directory ${directory}: ${messageOf(error)}`, {
      cause: error,
    });
  }
  if (process.platform === "linux") await lockName(directory, "\0");
  if (process.platform === "win32") await lockName(directory, "\\\\.\\pipe\\");
  else lockFile(directory);
}

/** `namespace` is the start of names that are gone with their process. */
async function lockName(directory: string, namespace: string): Promise<void> {
  const name = createHash("sha256").update(realpathSync.native(directory)).digest("hex").slice(0, 32);
  const path = `${namespace}keelson-lock-${name}`;
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve, reject) => {
    server.once("error", (error) => {
      const held = "code" in error && error.code === "EADDRINUSE";
      const problem = held
        ? `the data directory ${directory} is in use by another process`
        : `cannot lock ${directory}: ${messageOf(error)}`;
      reject(new AppError(held ? "dir.locked" : "dir.unusable", problem, { cause: error }));
    });
    server.listen({ path }, resolve);
  });
  server.unref();
}

/** O_EXLOCK of macOS and the BSDs, for which Node has no constant. */
const exclusiveLock = 0x20;

/**
 * Node has no flock(2). The lock belongs to the open file and not to the process, so the `flock` program takes it on
 * our descriptor and exits. macOS has no such program, and takes the lock in open(2).
 */
function lockFile(directory: string): void {
  const inherited = 3;
  const { O_APPEND, O_CREAT, O_NONBLOCK, O_WRONLY } = constants;
  const locking = process.platform === "linux" ? 0 : exclusiveLock | O_NONBLOCK;
  let file: number;
  try {
    file = openSync(join(directory, "lock"), O_WRONLY | O_CREAT | O_APPEND | locking, 0o600);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EAGAIN")
      throw new AppError("dir.locked", `the data directory ${directory} is in use by another process`);
    throw new AppError("dir.unusable", `cannot write to ${directory}: ${messageOf(error)}`, { cause: error });
  }
  const { status } = spawnSync("flock", ["--nonblock", String(inherited)], {
    stdio: ["ignore", "ignore", "ignore", file],
  });
  if (status !== 1) return;
  closeSync(file);
  throw new AppError(
    "dir.locked",
    `the data directory ${directory} is in use by another process, perhaps of another container`,
  );
}
